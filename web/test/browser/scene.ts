// The sample data that the screenshots show.
import type { Page } from 'playwright-core';
import type { Cluster } from './cluster.ts';

/** Fictional users. The screenshots are taken as the first user. */
const PEOPLE = {
  maya: { name: 'Maya Torres', title: 'Office lead', office: 'Boston' },
  jonas: { name: 'Jonas Weber', title: 'Network engineer', office: 'Denver' },
  priya: { name: 'Priya Nair', title: 'Data engineer', office: 'Bangalore' },
  tom: { name: 'Tom Okafor', title: 'Support', office: 'Denver' },
  mei: { name: 'Mei Lin', title: 'Designer', office: 'Boston' },
};

export interface Scene {
  room: string;
}

export async function createScene(cluster: Cluster): Promise<Scene> {
  const people = Object.keys(PEOPLE);
  for (const [person, profile] of Object.entries(PEOPLE))
    await cluster.call(person, 'PersonService/SetProfile', profile);
  const topic = 'We open on Monday: who does what, and what is left';
  const room = await cluster.createRoom('denver office', people, { topic });
  const design = await cluster.createRoom('design', ['jonas', 'maya'], { topic: 'How things look and read' });
  const visits = await cluster.createRoom('site visits', ['tom', 'maya'], { visibility: 'VISIBILITY_PRIVATE' });
  for (const room of [design, visits]) await cluster.call('maya', 'MessageService/MarkRead', { room, seq: '2' });
  const direct = await cluster.call<{ room: { id: string } }>('jonas', 'RoomService/OpenDirectRoom', {
    person: await cluster.personId('maya'),
  });
  const react = (person: string, seq: number, reaction: string): Promise<unknown> =>
    cluster.call(person, 'MessageService/React', { room, targetSeq: String(seq), reaction });

  const plan = await cluster.send(
    'maya',
    room,
    'Good morning! The **Denver office** opens on Monday. Three things are left:\n\n1. the switch in room 204\n2. the phone list\n3. somebody with a key on Sunday',
  );
  await cluster.send('jonas', room, 'I have the key, and I am there from nine.');
  const order = await cluster.send('jonas', room, 'The switch is here already: https://example.com/orders/4711');
  await react('maya', order, '🎉');
  await react('priya', order, '🎉');
  await react('tom', plan, '👍');
  await cluster.send(
    'priya',
    room,
    'The import runs. If it stops, this brings it back:\n\n```\nhansard cluster status\nsystemctl restart importer\n```',
  );
  await cluster.send('tom', room, 'Great. I update the phone list tonight, then `make publish`.');
  const last = await cluster.send('mei', room, '👏');
  await cluster.call('maya', 'MessageService/MarkRead', { room, seq: String(last) });
  await cluster.send('jonas', direct.room.id, 'Do you have a minute?');
  return { room };
}

/** Normalises content that differs between runs, such as times and the colours that are derived from ids. */
export async function normalisePage(page: Page): Promise<void> {
  await page.evaluate(async () => {
    await document.fonts.ready;
    for (const [index, time] of document.querySelectorAll('time').entries()) time.textContent = `09:${12 + index}`;
    for (const avatar of document.querySelectorAll<HTMLElement>('.avatar')) {
      avatar.style.setProperty('--hue', String(((avatar.textContent ?? '').charCodeAt(0) * 47) % 360));
      avatar.querySelector('.dot')?.remove();
    }
    for (const fact of document.querySelectorAll('.node dd')) {
      fact.textContent = (fact.textContent ?? '').replace(/^\d+ of/, '4 of');
    }
    // The disk size differs between machines.
    for (const name of document.querySelectorAll('.node dt')) {
      if (name.textContent !== 'Disk') continue;
      name.nextElementSibling?.remove();
      name.remove();
    }
    for (const code of document.querySelectorAll('.facts code')) code.textContent = '0'.repeat(32);
  });
}
