/** What no view may show. `Tab.audit` checks these rules. */

const JARGON: Readonly<Record<string, RegExp>> = {
  'a base unit': /\bwei\b|base units/,
  "a field's name in the API": /\b[A-Za-z][a-z]+[A-Z][a-z]+(\.\d+)?: |\b\w+\.\d+\.\w+: /,
  "zod's words": /Too (small|big):|Invalid (input|option|string)|Unrecognized key|expected \w+, received/,
  'a scope': /rpc:\/\//,
  'a raw time': /\d{4}-\d\d-\d\d(T| at )\d\d:\d\d/,
  'an escaped quotation mark': /\\"/,
  "the reader's issuer": /( of |\()https?:\/\/(localhost|127\.0\.0\.1)\b/,
  'advice for programs': /\/v1\/|Idempotency-Key|Quorum-(Session|Password)|kubectl describe|\bspec\.|\bnonce\b/,
  'a missing value': /\bundefined\b|\bNaN\b|\[object |Invalid Date/,
};

/** Returns each line that has words of the gateway, which the page should have replaced. */
export const jargonIn = (text: string): string[] =>
  text
    .split('\n')
    .flatMap((line) => Object.keys(JARGON).flatMap((kind) => (JARGON[kind]!.test(line) ? `${kind}: ${line}` : [])));

/**
 * Returns a script that lists the controls that are off screen, break a word, or are smaller than `minPixels`. As in
 * WCAG 2.5.5, a link within a sentence may be smaller.
 */
export const misfitControls = (minPixels: number): string => `
  [...document.querySelectorAll('a, button, select, summary, input')].flatMap((control) => {
    if (!control.checkVisibility()) return [];
    const { left, right, width, height } = (control.closest('label') ?? control).getBoundingClientRect();
    const isInSentence =
      control.matches('a') && [...control.parentNode.childNodes].some((node) => node.data?.trim());
    const breaksWord = control.matches('button, nav a') && [...control.childNodes].some((node) =>
      [...(node.data ?? '').matchAll(/[A-Za-z]+/g)].some(({ 0: word, index }) => {
        const range = new Range();
        range.setStart(node, index);
        range.setEnd(node, index + word.length);
        return range.getClientRects().length > 1;
      }));
    const fault =
      ((left < 0 || right > innerWidth) && 'off screen') ||
      (breaksWord && 'a broken word') ||
      (!isInSentence && Math.min(width, height) < ${minPixels} - 0.5 && 'too small');
    return fault ? fault + ': ' + control.outerHTML : [];
  })`;
