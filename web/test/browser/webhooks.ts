import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { accessibilityViolations } from './accessibility.ts';
import type { Cluster } from './cluster.ts';
import { composer, type People, PHONE, sendMessage, waitForMessage } from './people.ts';
import { button } from './sidebar.ts';

async function openWebhooks(page: Page): Promise<Locator> {
  await page.getByRole('button', { name: /^\d+ members?$/ }).click();
  await button(page, 'Webhooks').click();
  return page.getByRole('region', { name: 'Webhooks' });
}

async function choose(page: Page, hook: string, action: string): Promise<void> {
  await button(page, `Manage webhook ${hook}`).click();
  await page.locator(':popover-open').getByText(action).click();
}

/** Copies the secret from the dialog, and closes the dialog. */
async function copySecret(page: Page, label: string): Promise<string> {
  const group = page.getByRole('group', { name: label });
  await button(group, 'Copy').click();
  await button(group, 'Copied').waitFor();
  await button(page, 'Done').click();
  return page.evaluate(() => navigator.clipboard.readText());
}

const post = async (url: string, text: string): Promise<number> =>
  (await fetch(url, { method: 'POST', body: JSON.stringify({ text }) })).status;

const permissions = ['clipboard-read', 'clipboard-write'];

/** Activates a policy, which stays in force for all later tests. */
export function webhooks(world: () => { cluster: Cluster; people: People }): void {
  test('an owner adds, rotates and revokes an incoming webhook, which cannot pose as a user', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('alerts', ['wanda', 'wim']);
    const wanda = await people.openAs('wanda', { path: `/rooms/${room}`, permissions });
    const list = await openWebhooks(wanda);
    const dialog = wanda.getByRole('dialog');
    await button(list, 'Add webhook').click();
    await dialog.getByRole('textbox', { name: 'Name' }).fill('wim');
    await button(dialog, 'Create').click();
    await dialog.getByText(/^curl /).waitFor();
    assert.deepEqual(await accessibilityViolations(wanda), []);
    const url = await copySecret(wanda, 'Webhook URL');
    await wanda.getByText('wanda added the webhook wim, which can post in this room').waitFor();

    assert.deepEqual([await post(url, 'Disk full'), await post(url, 'Disk still full')], [200, 200]);
    await cluster.send('wim', room, 'That was not me');
    await waitForMessage(wanda, 'That was not me');
    assert.deepEqual(await wanda.locator('.message header strong').allTextContents(), ['wim Bot', 'wim Bot', 'wim']);

    await choose(wanda, 'wim', 'Rotate secret');
    await button(dialog, 'Rotate secret').click();
    const newUrl = await copySecret(wanda, 'Webhook URL');
    assert.deepEqual([await post(url, 'Old'), await post(newUrl, 'New')], [404, 200]);

    await choose(wanda, 'wim', 'Revoke');
    await button(dialog, 'Revoke').click();
    await wanda.getByText('wanda revoked the webhook wim').waitFor();
    await list.getByRole('listitem').waitFor({ state: 'detached' });
    assert.equal(await post(newUrl, 'Revoked'), 404);
    await wanda.context().close();
  });

  test('an operator offboards a user, and a room owner adopts their webhook', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('builds', ['wanda']);
    await cluster.call('wanda', 'RoomService/InviteMember', {
      room,
      person: await cluster.personId('lorna'),
      role: 'ROLE_OWNER',
    });
    await cluster.call('lorna', 'PersonService/SetProfile', { name: 'Lorna' });
    await cluster.call('lorna', 'HookService/CreateHook', {
      room,
      kind: 'HOOK_KIND_INCOMING',
      name: 'Builds',
      secretHash: Buffer.alloc(32, 1).toString('base64'),
    });
    const alice = await people.openAs('alice', { path: '/people' });
    await alice.getByRole('main').getByRole('searchbox').fill('lorna');
    await alice.getByRole('button', { name: 'Lorna' }).click();
    await alice.locator(':popover-open').getByText('Offboard').click();
    await alice.getByRole('dialog').getByText('Incoming webhook: Builds').waitFor();
    await button(alice.getByRole('dialog'), 'Offboard').click();
    await alice.getByText('the offboarding is recorded').waitFor();
    await alice.context().close();

    const wanda = await people.openAs('wanda', { path: `/rooms/${room}`, permissions });
    const warning = (await openWebhooks(wanda)).getByText('Its creator has left');
    await warning.waitFor();
    await choose(wanda, 'Builds', 'Adopt');
    await button(wanda.getByRole('dialog'), 'Adopt').click();
    assert.equal(await post(await copySecret(wanda, 'Webhook URL'), 'Green'), 200);
    await warning.waitFor({ state: 'detached' });
    await wanda.context().close();
  });

  test('a slash command of a webhook needs an allowed target, and resumes after a failure', async context => {
    const { cluster, people } = world();
    let [secret, isGone] = ['', true];
    const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
      const [body, { headers }] = [await readText(request), request];
      const signature = createHmac('sha256', Buffer.from(secret.replace('whsec_', ''), 'base64'))
        .update(`${headers['webhook-id']}.${headers['webhook-timestamp']}.${body}`)
        .digest('base64');
      const status = isGone ? 410 : headers['webhook-signature'] === `v1,${signature}` ? 200 : 401;
      const text = `Deploying ${new URLSearchParams(body).get('text')}`;
      response.writeHead(status, { 'content-type': 'application/json' });
      response.end(JSON.stringify({ response_type: 'in_channel', text }));
    };
    const receiver = createServer((request, response) => void answer(request, response)).listen(0, '127.0.0.1');
    context.after(() => void receiver.close());
    await once(receiver, 'listening');
    const { port } = receiver.address() as AddressInfo;
    const host = `127.0.0.1:${port}`;

    const room = await cluster.createRoom('releases', ['wanda', 'wim']);
    const wanda = await people.openAs('wanda', { path: `/rooms/${room}`, permissions });
    const list = await openWebhooks(wanda);
    const dialog = wanda.getByRole('dialog');
    await button(list, 'Add webhook').click();
    await dialog.getByRole('radio', { name: 'Slash command' }).check();
    await dialog.getByRole('textbox', { name: 'Name' }).fill('Deployer');
    await dialog.getByRole('textbox', { name: 'Command' }).fill('/mute');
    await dialog.getByText('/mute is a built-in command').waitFor();
    await dialog.getByRole('textbox', { name: 'Command' }).fill('/Deploy');
    await dialog.getByRole('textbox', { name: 'URL' }).fill(`http://${host}/private-path`);
    await button(dialog, 'Create').click();
    await dialog.getByText(`doesn't allow webhooks to http://${host}. Ask an operator`).waitFor();
    assert.deepEqual(await accessibilityViolations(wanda), []);

    cluster.makeOperator('olga');
    const text = `[[webhook_targets]]\nhost = "127.0.0.1"\nport = ${port}\nallow_http = true\ninternal = true`;
    const { act } = await cluster.call<{ act: { id: string } }>('alice', 'PolicyService/ProposePolicy', { text });
    await cluster.call('olga', 'AccountService/ConfirmAct', { id: act.id });
    const alice = await people.openAs('alice', { path: '/rules' });
    await alice.getByRole('listitem').filter({ hasText: host }).getByText('Internal', { exact: true }).waitFor();
    // A leader learns of a new policy within a second.
    const refusal = dialog.getByRole('alert');
    do {
      await button(dialog, 'Create').click();
      await refusal.or(button(dialog, 'Done')).waitFor();
    } while (await refusal.isVisible());
    secret = await copySecret(wanda, 'Signing secret');

    const wim = await people.openAs('wim', { path: `/rooms/${room}`, ...PHONE });
    await wim.getByText(`wanda added the command /deploy (Deployer), which is sent to ${host}`).waitFor();
    await composer(wim).pressSequentially('/');
    await wim.getByRole('option', { name: '/deploy Deployer' }).tap();
    await wim.getByText(`Everyone in the room will see this command. It will also be sent to ${host}.`).waitFor();
    await composer(wim).pressSequentially('web');
    await button(wim, 'Send').tap();
    await waitForMessage(wanda, '/deploy web');
    const seenByMember = (await openWebhooks(wim)).getByRole('listitem');
    await seenByMember.getByText(`Sends /deploy commands to ${host}`).waitFor();
    assert.doesNotMatch(await seenByMember.innerText(), /private-path|Active|Paused/);
    assert.equal(await seenByMember.getByRole('button').count(), 0);

    while (!(await list.getByText('Paused', { exact: true }).isVisible())) await button(list, 'Refresh').click();
    await list.getByText('The receiver responded with HTTP status 410.').waitFor();
    isGone = false;
    await choose(wanda, 'Deployer', 'Resume');
    await button(dialog, 'Resume').click();
    await waitForMessage(wanda, 'Deploying web');
    // This page has not loaded the room's commands yet.
    await sendMessage(wanda, '/deploy docs');
    await waitForMessage(wanda, 'Deploying docs');
    await Promise.all([wanda, wim, alice].map(page => page.context().close()));
  });
}
