/** A user's browser tab. It operates the page with the keyboard only. */
import { join } from 'node:path';
import { findProgram } from '@quorum-operator/common/test/programs/process.ts';
import axe from 'axe-core';
import { type Browser, chromium, type Locator, type Page } from 'playwright-core';
import { expect, onTestFinished } from 'vitest';
import { PASSWORD } from './bank.ts';
import { jargonIn, misfitControls } from './view-rules.ts';

export const CHROMIUM: string | undefined = await findProgram('chromium');
export const PHONE = { width: 390, height: 844 };
const DESKTOP = { width: 1200, height: 800 };

/** @param ports the loopback port that serves each further host name */
export function launchBrowser(ports: Readonly<Record<string, number>> = {}): Promise<Browser> {
  const hosts = Object.entries(ports).map(([host, port]) => `MAP ${host} 127.0.0.1:${port}, `);
  const onlyLoopback = `--host-resolver-rules=${hosts.join('')}MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1`;
  return chromium.launch({
    executablePath: CHROMIUM,
    args: [onlyLoopback, '--no-proxy-server', '--disable-gpu', '--disable-quic'],
  });
}

export class Tab {
  readonly page: Page;

  constructor(page: Page) {
    this.page = page;
  }

  /** Opens a URL in a new profile. The test fails on a script error or a violation of the Content-Security-Policy. */
  static async open(browser: Browser, url: string, viewport = DESKTOP, timezoneId = 'UTC'): Promise<Tab> {
    const context = await browser.newContext({ viewport, ignoreHTTPSErrors: true, timezoneId });
    const errors: string[] = [];
    context.on('weberror', (error) => errors.push(error.error().message));
    context.on('console', (line) => /Content.Security.Policy|Trusted/.test(line.text()) && errors.push(line.text()));
    onTestFinished(async () => {
      await context.close();
      expect(errors).toEqual([]);
    });
    const page = await context.newPage();
    await page.goto(url);
    return new Tab(page);
  }

  /** Opens another tab of the same profile. */
  async another(url: string): Promise<Tab> {
    const page = await this.page.context().newPage();
    await page.goto(url);
    return new Tab(page);
  }

  button(name: string): Locator {
    return this.page.getByRole('button', { name, exact: true, disabled: false });
  }

  async #tabTo(target: Locator): Promise<void> {
    await target.waitFor();
    for (let presses = 0; presses < 60; presses += 1) {
      if (await target.and(this.page.locator(':focus')).count()) return;
      await this.page.keyboard.press('Tab');
    }
    throw new Error(`The Tab key does not reach ${target}`);
  }

  /** Activates a button or a link. */
  async press(name: string, within: Locator | Page = this.page): Promise<void> {
    const button = within.getByRole('button', { name, exact: true, disabled: false });
    await this.#tabTo(button.or(within.getByRole('link', { name, exact: true })));
    await this.page.keyboard.press('Enter');
  }

  /** Types into fields by their labels, and presses Enter in the last. */
  async submit(fields: Record<string, string>): Promise<void> {
    for (const [label, text] of Object.entries(fields)) {
      await this.#tabTo(this.page.getByLabel(label, { exact: true }));
      await this.page.keyboard.press('ControlOrMeta+A');
      await this.page.keyboard.insertText(text);
    }
    await this.page.keyboard.press('Enter');
  }

  async signIn(user: string): Promise<this> {
    await this.press('Sign in');
    await this.submit({ User: user });
    await this.page.getByRole('contentinfo').getByText(`User ID: ${user}`).waitFor();
    return this;
  }

  async pressAndSign(name: string): Promise<void> {
    await this.press(name);
    await this.submit({ 'Signing password': PASSWORD });
  }

  async acceptDoubt(): Promise<void> {
    await this.#tabTo(this.page.getByLabel('This is intended'));
    await this.page.keyboard.press('Space');
    await this.press('Accept and continue');
  }

  async upload(...rows: string[]): Promise<void> {
    const buffer = Buffer.from(['recipient;amount;reference', ...rows].join('\r\n'));
    await this.page.getByLabel('Payment file').setInputFiles({ name: 'invoices.csv', mimeType: 'text/csv', buffer });
    await this.press('Check file');
  }

  async sees(...texts: string[]): Promise<void> {
    const visible = async () =>
      (
        await this.page
          .locator('body')
          .allInnerTexts()
          .catch(() => [])
      )
        .join()
        .replace(/\s+/g, ' ');
    for (const text of texts) await expect.poll(visible, { timeout: 40_000 }).toContain(text);
  }

  async sections(): Promise<string[]> {
    return (await this.page.getByRole('navigation').getByRole('link').allInnerTexts()).map((text) =>
      text.replace('\n', ' '),
    );
  }

  /** Lets the gateway execute the next POST to a path, and drops its response. */
  async loseResponse(path: string): Promise<void> {
    let isLost = false;
    await this.page.route(`**${path}`, (route) => {
      if (isLost || route.request().method() !== 'POST') return route.fallback();
      isLost = true;
      return route.fetch().then(() => route.abort('connectionreset'));
    });
  }

  /** Checks the view with axe and for the gateway's jargon, and that it fits both screens. QUORUM_SCREENSHOTS names a folder for its pictures. */
  async audit(view: string): Promise<void> {
    const { page } = this;
    if (!(await page.evaluate("'axe' in window"))) await page.evaluate(axe.source);
    const violations = await page.evaluate<axe.Result[]>(
      "axe.run({ preload: false, resultTypes: ['violations'] }).then((all) => all.violations)",
    );
    expect(violations.map(({ id, nodes }) => `${view}: ${id}: ${nodes[0]?.html}`)).toEqual([]);
    expect.soft(jargonIn((await page.locator('body').allInnerTexts()).join()), view).toEqual([]);
    const own = page.viewportSize()!;
    const folder = process.env.QUORUM_SCREENSHOTS;
    for (const [name, size] of Object.entries({ desktop: DESKTOP, phone: PHONE })) {
      await page.setViewportSize(size);
      expect(await page.evaluate('document.documentElement.scrollWidth'), view).toBe(size.width);
      if (folder)
        await page.screenshot({ path: join(folder, `${view}-${name}.png`), fullPage: true, caret: 'initial' });
      expect.soft(await page.evaluate(misfitControls(size === PHONE ? 44 : 0)), `${view}-${name}`).toEqual([]);
    }
    await page.setViewportSize(own);
  }
}
