/** SoftHSM's mounted token keeps its first PIN. After a rotation, only an archive in the database has the new one. */
import { randomBytes, randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import {
  makeTestOrganization,
  requester,
  TEST_PIN,
  TestCredentialServices,
  type TestOrganization,
} from '../../../test/credentials/credentials-fixture.ts';
import { changePin } from './pin.ts';

const PASSWORD = 'correct horse battery';
const CHOSEN = 'chosen-by-the-administrator';
const admin = requester('admin');
let env: TestOrganization;

async function startGateway() {
  const node = randomUUID();
  const gateway = await TestCredentialServices.start(env.token, env.store, {
    node,
    directory: `${env.token.directory}/${node}`,
  });
  onTestFinished(() => gateway.stop());
  return gateway;
}

const setPin = ({ organization }: TestCredentialServices, changedAtToken: boolean) =>
  changePin(organization, admin, { kind: 'password', password: PASSWORD }, { pin: CHOSEN, changedAtToken });

/** Returns a gateway that is logged in with the chosen PIN. */
async function rotated() {
  const gateway = await startGateway();
  await gateway.users.bootstrap(admin, TEST_PIN, PASSWORD, true);
  await setPin(gateway, false);
  await gateway.sessions.open(admin, PASSWORD);
  return gateway;
}

async function expectNewGatewaySigns() {
  const { sessions, hsm } = await startGateway();
  await sessions.open(admin, PASSWORD);
  expect(await hsm.sign(hsm.keys()[0]!.id, randomBytes(32))).toHaveProperty('s');
}

beforeAll(async () => {
  env = await makeTestOrganization();
});
afterAll(() => env?.remove());

it('keeps the rotated token when its PIN is adopted again, at a gateway that is logged in or out', async () => {
  await setPin(await rotated(), true);
  await setPin(await startGateway(), true);
  await expectNewGatewaySigns();
});

it('keeps the rotated token when the signer is initialized again with its PIN', async () => {
  await (await rotated()).users.bootstrap(admin, CHOSEN, PASSWORD, true);
  await expectNewGatewaySigns();
});

it('still uses a PIN for the rotated token after the mounted token has refused it', async () => {
  await rotated();
  await expect((await startGateway()).users.bootstrap(admin, CHOSEN, PASSWORD, true)).rejects.toMatchObject({
    data: { reason: 'wrong_pin' },
  });
  await expectNewGatewaySigns();
});
