import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import { hears, type People, write } from './people.ts';

const BOOK = `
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

interface Asked {
  act: { id: string };
}

/** Activates a policy, which stays in force for all later tests. */
export function reviews(world: () => { cluster: Cluster; people: People }): void {
  test('content rules warn the sender, or hold a message until a reviewer releases it', async () => {
    const { cluster, people } = world();
    cluster.makeOperator('olga');
    const [auditor, rita] = await Promise.all(['vera', 'rita', 'olga'].map(name => cluster.person(name)));
    const room = await cluster.room('deals', ['rita', 'bob'], { visibility: 'VISIBILITY_PRIVATE' });
    const confirm = ({ act }: Asked): Promise<unknown> =>
      cluster.call('olga', 'AccountService/ConfirmAct', { id: act.id });
    await cluster.call('alice', 'AuditService/SaveCase', { number: '2026-015', title: 'Reviews' });
    const ends = new Date(Date.now() + 3_600_000).toISOString();
    const scope = { case: '2026-015', auditor, extent: { people: [rita] }, ends };
    await confirm(await cluster.call<Asked>('alice', 'AuditService/AskScope', scope));
    await confirm(await cluster.call<Asked>('alice', 'PolicyService/ProposePolicy', { text: BOOK }));

    // A leader learns of a new policy within a second.
    const passes = (): Promise<boolean> =>
      cluster.say('bob', room, '4111 1111 1111 1111').then(
        () => true,
        () => false,
      );
    while (await passes());

    const writer = await people.sit('rita', { path: `/rooms/${room}` });
    const asks = writer.getByText('This looks like a card. Send anyway?');
    await write(writer, 'My card: 4111 1111 1111 1111');
    await asks.waitFor();
    await writer.getByRole('button', { name: 'Send anyway', exact: true }).click();
    await hears(writer, 'My card');
    await write(writer, 'Project Falcon begins');
    await writer.getByText('Compliance looks at it first').waitFor();

    const operator = await people.sit('olga', { path: '/waits' });
    await operator.getByText('1 message is held for review').waitFor();

    const reviewer = await people.sit('vera', { path: '/record/reviews' });
    await reviewer.getByLabel('Reason for access').fill('the week’s reviews');
    await reviewer.getByRole('button', { name: 'Start session' }).click();
    await reviewer.getByText('My card').waitFor();
    await reviewer.locator('.held').getByLabel('Reason for your decision').fill('It is announced today');
    await reviewer.getByRole('button', { name: 'Release', exact: true }).click();
    await hears(writer, 'Project Falcon begins');
    await writer.getByText('Compliance looks at it first').waitFor({ state: 'detached' });
    await reviewer.getByRole('link', { name: 'Conversations', exact: true }).click();
    await reviewer.getByRole('link', { name: 'deals' }).click();
    await reviewer.getByText(/^Written on .* held for review, and released by vera/).waitFor();
    await Promise.all([writer, reviewer, operator].map(page => page.context().close()));
  });
}
