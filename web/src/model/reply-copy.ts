// A thread reply that is also sent to the room appears there as an ordinary message, starting with a link to the
// thread.

/**
 * Not translated: the page replaces this link with the start of the thread, so it must not be able to hide other text.
 */
const HEAD = /^\[↳ Thread\]\(\/rooms\/(\w+)\/(\d+)\?thread\)\n\n/;

/** Builds the text of the copy. Files stay attached to the reply; the copy only lists their names. */
export function copyOfReply(place: string, text: string, files: readonly { name: string }[] = []): string {
  const lines = [text, ...files.map(({ name }) => `📎 ${name}`)].filter(Boolean);
  return `[↳ Thread](/rooms/${place}?thread)\n\n${lines.join('\n')}`;
}

/** Parses a copy of a thread reply. Returns undefined if the text is not a copy, or links to another room. */
export function copiedReply(room = '', text = ''): { threadSeq: string; text: string } | undefined {
  const [head, linked, threadSeq = ''] = HEAD.exec(text) ?? [];
  return head && linked === room ? { threadSeq, text: text.slice(head.length) } : undefined;
}
