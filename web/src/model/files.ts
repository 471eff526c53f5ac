import type { FileJson } from '../gen/hansard/v1/event_pb.ts';

/**
 * Returns the text that accompanies the files. A message with only files has their names as its text, for clients
 * without file support; in that case the result is empty.
 */
export function captionOf(text: string, files: readonly FileJson[] = []): string {
  return files.length && text === files.map(({ name = '' }) => name).join('\n') ? '' : text;
}
