// Custom emoji. They are sent as `:name:`, which is shown as text if the reader has no such emoji.
import type { ComponentChildren, VNode } from 'preact';
import { pictureOf } from '../colleagues/pictures.ts';

/** A name must contain an alphabetic character, so that a time of day does not match. */
const CODE = /(:(?=[\d_-]{0,31}[a-z])[a-z\d_-]{2,32}:)/;

export function EmojiOf({ text, digest }: { text: string; digest?: string | undefined }): VNode {
  const address = CODE.exec(text)?.[0] === text && pictureOf('emoji', text.slice(1, -1), digest);
  return <>{address ? <img class="custom-emoji" src={address} alt={text} title={text} /> : text}</>;
}

export function withEmoji(text: string): ComponentChildren {
  const parts = text.split(CODE);
  return parts.length > 1 ? parts.map((part, at) => (at % 2 ? <EmojiOf key={at} text={part} /> : part)) : text;
}
