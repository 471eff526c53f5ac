// Promise sign-in-is-safe: Users sign in to the web client by invitation, password or passkey, and a revoked passkey is
// rejected.
// Promise members-only.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import type { Cluster } from './cluster.ts';
import type { People } from './people.ts';

/** Browsers only allow passkeys for host names, not for IP addresses. */
const withLocalhost = (address: string): string => address.replace('127.0.0.1', 'localhost');

export async function signOut(page: Page, name: string): Promise<void> {
  await page.getByRole('button', { name, exact: true }).click();
  await page.getByRole('menuitem', { name: 'Sign out' }).click();
  await page.getByRole('heading', { name: /^Sign in to/ }).waitFor();
}

/**
 * Returns credentials as 1Password, Bitwarden and KeePassXC do: as objects that the browser did not create, whose
 * `toJSON` throws (bitwarden/clients#12060, keepassxc-browser#2298).
 */
function imitatePasswordManager(): void {
  for (const name of ['create', 'get'] as const) {
    const original = navigator.credentials[name].bind(navigator.credentials);
    navigator.credentials[name] = async (options?: object) => {
      const { id, rawId, type, response } = (await original(options)) as PublicKeyCredential;
      return Object.setPrototypeOf({ id, rawId, type, response }, PublicKeyCredential.prototype);
    };
  }
}

/** Adds a virtual authenticator that has already verified its user. */
async function addAuthenticator(page: Page): Promise<void> {
  await page.addInitScript(imitatePasswordManager);
  await page.evaluate(imitatePasswordManager);
  const browser = await page.context().newCDPSession(page);
  await browser.send('WebAuthn.enable');
  await browser.send('WebAuthn.addVirtualAuthenticator', {
    options: {
      protocol: 'ctap2',
      transport: 'internal',
      hasResidentKey: true,
      hasUserVerification: true,
      isUserVerified: true,
      automaticPresenceSimulation: true,
    },
  });
}

export function signIn(world: () => { cluster: Cluster; people: People }): void {
  test('preferences do not leak to the next user of a browser', async () => {
    const { cluster, people } = world();
    const settings = '{"another client":1}';
    const preferences = { theme: 'dark', language: '', quietFrom: '', quietTo: '' };
    await cluster.call('carol', 'AccountService/SetSettings', { settings });
    await cluster.call('dave', 'AccountService/SetSettings', { settings: JSON.stringify({ web: preferences }) });
    const first = await people.openAs('', { path: '/settings' });
    await first.getByRole('button', { name: 'Continue as dave' }).click();
    const second = await first.context().newPage();
    await second.goto('/settings');
    const waitForTheme = async (name: string, theme: string): Promise<void> => {
      for (const page of [first, second]) {
        await page.getByRole('button', { name, exact: true }).waitFor();
        await page.locator(`html[data-theme=${theme}]`).waitFor();
      }
    };
    await waitForTheme('dave', 'dark');
    await signOut(first, 'dave');
    await first.getByRole('button', { name: 'Continue as carol' }).click();
    await waitForTheme('carol', 'auto');
    const account = await cluster.call<{ settings: string }>('carol', 'AccountService/GetAccount');
    assert.equal(account.settings, settings);
    await first.context().close();
  });

  test('a passkey signs the user in until it is revoked', async () => {
    const { cluster, people } = world();
    const page = await people.openAs('', { baseURL: withLocalhost(cluster.pageUrl(0)), path: '/settings' });
    await addAuthenticator(page);
    await page.getByRole('button', { name: 'Sign in with a passkey' }).click();
    await page.getByRole('alert').getByText('No passkey was selected').waitFor();
    await page.getByRole('button', { name: 'Continue as dave' }).click();

    await page.getByRole('button', { name: 'Add a passkey' }).click();
    await page.getByLabel('Passkey name').fill('Key ring');
    await page.getByRole('button', { name: 'Add', exact: true }).click();
    const key = page.locator('.lines li', { hasText: 'Key ring' });
    await key.getByText('Passkey').waitFor();

    await signOut(page, 'dave');
    await page.getByRole('button', { name: 'Sign in with a passkey' }).click();
    await key.getByRole('button', { name: 'Revoke' }).click();
    await key.waitFor({ state: 'detached' });
    await signOut(page, 'dave');
    await page.getByRole('button', { name: 'Sign in with a passkey' }).click();
    await page.getByRole('alert').getByText('this passkey is not registered').waitFor();
    await page.context().close();
  });

  test('invited users join with a password or passkey, and sign-in failures are explained', async () => {
    const { cluster, people } = world();
    const router = await cluster.startSignInRouter('Acme');
    const baseURL = withLocalhost(router.address);
    try {
      const alice = await people.openAs('alice', { path: '/people' });
      const invite = async (name: string): Promise<string> => {
        await alice.getByRole('button', { name: 'Invite', exact: true }).click();
        await alice.getByLabel('Name', { exact: true }).fill(name);
        await alice.getByLabel('E-mail').fill(`${name}@example.com`);
        await alice.getByRole('button', { name: 'Create link' }).click();
        const link = new URL(await alice.getByLabel('Send this link to the new user').inputValue());
        await alice.getByRole('button', { name: 'Close' }).click();
        return link.pathname + link.hash;
      };
      const [forIda, forRaj, forKim] = [await invite('Ida'), await invite('Raj'), await invite('Kim')];

      const ida = await people.openAs('', { baseURL, path: forIda });
      await ida.getByRole('heading', { name: 'Join Acme' }).waitFor();
      await ida.getByLabel('Password').fill('a sentence to remember');
      await ida.getByRole('button', { name: 'Join' }).click();
      await signOut(ida, 'Ida');
      await ida.getByLabel('User name or e-mail').fill('ida@example.com');
      await ida.getByLabel('Password').fill('another sentence');
      await ida.getByRole('button', { name: 'Sign in', exact: true }).click();
      await ida.getByRole('alert').getByText('incorrect user name or password').waitFor();
      await ida.getByLabel('Password').fill('a sentence to remember');
      await ida.getByRole('button', { name: 'Sign in', exact: true }).click();
      await ida.getByRole('button', { name: 'Ida', exact: true }).waitFor();
      await ida.goto('/settings');
      await ida.getByRole('button', { name: 'Set up authenticator app' }).click();
      const secret = await ida.getByRole('dialog').locator('pre').innerText();
      const enterCode = async (code: string): Promise<void> => {
        await ida.getByLabel('Code', { exact: true }).fill(code);
        await ida.getByRole('button', { name: 'Verify' }).click();
      };
      const code = execFileSync('oathtool', ['--totp', '--base32', secret], { encoding: 'utf8' }).trim();
      await enterCode(code);
      await ida.getByText('Keep these recovery codes').waitFor();
      const [recoveryCode = ''] = (await ida.getByRole('dialog').locator('pre').innerText()).split('\n');
      await ida.getByRole('button', { name: 'I have saved the codes' }).click();
      await signOut(ida, 'Ida');
      await ida.getByLabel('User name or e-mail').fill('ida@example.com');
      await ida.getByLabel('Password').fill('a sentence to remember');
      await ida.getByRole('button', { name: 'Sign in', exact: true }).click();
      await enterCode(code);
      await ida.getByRole('alert').getByText('already used').waitFor();
      await enterCode(recoveryCode);
      await ida.getByRole('button', { name: 'Ida', exact: true }).waitFor();
      // A user who accepts an invitation while another user is signed in gets a session for the new account.
      await ida.goto(forKim);
      await ida.getByLabel('Password').fill('a third sentence');
      await ida.getByRole('button', { name: 'Join' }).click();
      await ida.getByRole('button', { name: 'Kim', exact: true }).waitFor();

      const raj = await people.openAs('', { baseURL, path: forRaj });
      await addAuthenticator(raj);
      await raj.getByRole('button', { name: 'Use a passkey instead' }).click();
      await raj.getByRole('button', { name: 'Join' }).click();
      await signOut(raj, 'Raj');
      await raj.getByRole('button', { name: 'Sign in with a passkey' }).click();
      await signOut(raj, 'Raj');

      await raj.getByRole('link', { name: 'Continue with the company' }).click();
      await raj.getByText('identity provider is unavailable').waitFor();
      await raj.getByRole('link', { name: 'Try again' }).click();
      await raj.getByRole('heading', { name: 'Sign in to Acme' }).waitFor();
      await Promise.all([alice, ida, raj].map(page => page.context().close()));
    } finally {
      await router.stop();
    }
  });
}
