// A reply that is also sent to its room stands there as an ordinary message, which begins with a link to the thread.

/** The same in all languages: the page shows the thread's first words in its place, so it must not be able to say anything else. */
const HEAD = /^\[↳ Thread\]\(\/rooms\/(\w+)\/(\d+)\?thread\)\n\n/;

/** Files stay with the reply, and are only named. */
export function copyOfReply(place: string, text: string, files: readonly { name: string }[] = []): string {
  const lines = [text, ...files.map(({ name }) => `📎 ${name}`)].filter(Boolean);
  return `[↳ Thread](/rooms/${place}?thread)\n\n${lines.join('\n')}`;
}

/** The reply of which a text in this room is the copy, if it is one. */
export function copiedReply(room = '', text = ''): { threadSeq: string; text: string } | undefined {
  const [head, linked, threadSeq = ''] = HEAD.exec(text) ?? [];
  return head && linked === room ? { threadSeq, text: text.slice(head.length) } : undefined;
}
