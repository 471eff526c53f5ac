import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import { type People, sendMessage, waitForMessage } from './people.ts';

const POLICY = `
  [[content]]
  name = "Cards"
  numbers = ["card"]
  answer = "ask"
  note = "This looks like a card."
  [[content]]
  name = "Deals"
  words = ["project falcon"]
  answer = "hold"
  note = "Compliance looks at it first."`;

interface ApprovalResponse {
  act: { id: string };
}

/** Activates a policy, which stays in force for all later tests. */
export function reviews(world: () => { cluster: Cluster; people: People }): void {
  test('content rules warn the sender, or hold a message until a reviewer releases it', async () => {
    const { cluster, people } = world();
    cluster.makeOperator('olga');
    const [auditor, rita] = await Promise.all(['vera', 'rita', 'olga'].map(name => cluster.personId(name)));
    const room = await cluster.createRoom('deals', ['rita', 'bob'], { visibility: 'VISIBILITY_PRIVATE' });
    const approve = ({ act }: ApprovalResponse): Promise<unknown> =>
      cluster.call('olga', 'AccountService/ConfirmAct', { id: act.id });
    await cluster.call('alice', 'AuditService/SaveCase', { number: '2026-015', title: 'Reviews' });
    const ends = new Date(Date.now() + 3_600_000).toISOString();
    const scope = { case: '2026-015', auditor, extent: { people: [rita] }, ends };
    await approve(await cluster.call<ApprovalResponse>('alice', 'AuditService/AskScope', scope));
    await approve(await cluster.call<ApprovalResponse>('alice', 'PolicyService/ProposePolicy', { text: POLICY }));

    // A leader learns of a new policy within a second.
    const isAccepted = (): Promise<boolean> =>
      cluster.send('bob', room, '4111 1111 1111 1111').then(
        () => true,
        () => false,
      );
    while (await isAccepted());

    const sender = await people.openAs('rita', { path: `/rooms/${room}` });
    const warning = sender.getByText('This looks like a card. Send anyway?');
    await sendMessage(sender, 'My card: 4111 1111 1111 1111');
    await warning.waitFor();
    await sender.getByRole('button', { name: 'Send anyway', exact: true }).click();
    await waitForMessage(sender, 'My card');
    await sendMessage(sender, 'Project Falcon begins');
    await sender.getByText('Compliance looks at it first').waitFor();

    const operator = await people.openAs('olga', { path: '/waits' });
    await operator.getByText('1 message is held for review').waitFor();

    const reviewer = await people.openAs('vera', { path: '/record/reviews' });
    await reviewer.getByLabel('Reason for access').fill('the week’s reviews');
    await reviewer.getByRole('button', { name: 'Start session' }).click();
    await reviewer.getByText('My card').waitFor();
    await reviewer.locator('.held').getByLabel('Reason for your decision').fill('It is announced today');
    await reviewer.getByRole('button', { name: 'Release', exact: true }).click();
    await waitForMessage(sender, 'Project Falcon begins');
    await sender.getByText('Compliance looks at it first').waitFor({ state: 'detached' });
    await reviewer.getByRole('link', { name: 'Conversations', exact: true }).click();
    await reviewer.getByRole('link', { name: 'deals' }).click();
    await reviewer.getByText(/^Written on .* held for review, and released by vera/).waitFor();
    await Promise.all([sender, reviewer, operator].map(page => page.context().close()));
  });
}
