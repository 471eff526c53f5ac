// Renders a message's text as elements, never as an HTML string, which rules out injection. Each block takes its
// writing direction from its own content.
import type { ComponentChildren, VNode } from 'preact';
import { type Inline, inlinesOf } from '../../model/inline.ts';
import { findMentions, type MentionTarget } from '../../model/mentions.ts';
import { type Block, blocksOf, type Cell, isEmojiOnly } from '../../model/text.ts';
import { isOwnOrigin, roomOf } from '../session.ts';
import { writingExtras } from '../writing/lazy.ts';
import { withEmoji } from './custom-emoji.tsx';

/** The text's mention targets. Their names are highlighted after an @. */
type Names = readonly MentionTarget[];

export function Text({ text, mentions = [] }: { text: string; mentions?: Names }): VNode {
  if (isEmojiOnly(text)) return <p class="emoji-only">{text}</p>;
  return <>{blocksOf(text).map(each => block(each, mentions))}</>;
}

/** Renders a single line with inline markup, such as a topic. */
export function Line({ text }: { text: string }): VNode {
  return <>{inlines(inlinesOf(text), [])}</>;
}

function block(of: Block, names: Names): VNode {
  switch (of.kind) {
    case 'paragraph':
      // The style sheet sets a paragraph's direction. With a `dir` of its own, its list or quote would ignore its text.
      return <p>{inlines(of.inside, names)}</p>;
    case 'heading':
      return (
        <h3 class="heading" dir="auto">
          {inlines(of.inside, names)}
        </h3>
      );
    case 'code':
      return <Code text={of.text} language={of.language} />;
    case 'quote':
      return <Quote blocks={of.blocks} names={names} />;
    case 'list':
      return list(of, names);
    case 'table':
      return table(of, names);
    case 'line':
      return <hr />;
  }
}

function Quote({ blocks, names }: { blocks: Block[]; names: Names }): VNode {
  const [source, rest = blocks] = writingExtras.value?.withQuoteSource(blocks) ?? [];
  return (
    <blockquote dir="auto">
      {source}
      {rest.map(each => block(each, names))}
    </blockquote>
  );
}

function Code({ text, language }: { text: string; language: string }): VNode {
  const extras = writingExtras.value;
  return (
    <div class="code-block">
      {/* A scrollable region must be focusable. */}
      <pre tabIndex={0}>
        <code>{extras ? <extras.Coloured text={text} language={language} /> : text}</code>
      </pre>
      {extras && <extras.CopyCode text={text} />}
    </div>
  );
}

function list({ start, items }: Extract<Block, { kind: 'list' }>, names: Names): VNode {
  const lines = items.map(({ done, blocks }) => (
    <li class={done === undefined ? undefined : 'task'}>
      {done !== undefined && <input type="checkbox" aria-label={done ? '☑' : '☐'} checked={done} disabled />}
      {blocks.map(each => block(each, names))}
    </li>
  ));
  return start === undefined ? (
    <ul dir="auto">{lines}</ul>
  ) : (
    <ol dir="auto" start={start}>
      {lines}
    </ol>
  );
}

function table({ head, rows }: Extract<Block, { kind: 'table' }>, names: Names): VNode {
  const cells = (row: Cell[], Cell: 'th' | 'td'): ComponentChildren =>
    row.map(({ align, inside }) => (
      <Cell class={align} dir="auto">
        {inlines(inside, names)}
      </Cell>
    ));
  return (
    <div class="table">
      <table>
        {head && (
          <thead>
            <tr>{cells(head, 'th')}</tr>
          </thead>
        )}
        <tbody>
          {rows.map(row => (
            <tr>{cells(row, 'td')}</tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function inlines(all: Inline[], names: Names): ComponentChildren {
  return all.map(each => inline(each, names));
}

function inline(of: Inline, names: Names): ComponentChildren {
  switch (of.kind) {
    case 'text':
      return plain(of.text, names);
    case 'strong':
      return <strong>{inlines(of.inside, names)}</strong>;
    case 'em':
      return <em>{inlines(of.inside, names)}</em>;
    case 'del':
      return <del>{inlines(of.inside, names)}</del>;
    case 'code':
      return <code>{of.text}</code>;
    case 'link':
      return link(of.href, inlines(of.inside, names));
  }
}

function plain(text: string, names: Names): ComponentChildren {
  if (!names.length || !text.includes('@')) return withEmoji(text);
  const parts: ComponentChildren[] = [];
  let at = 0;
  for (const { from, to, named } of findMentions(text, names)) {
    parts.push(
      withEmoji(text.slice(at, from)),
      <span class={named.isOwn ? 'mention own' : 'mention'}>{named.label ?? text.slice(from, to)}</span>,
    );
    at = to;
  }
  return [...parts, withEmoji(text.slice(at))];
}

/** Returns the room and message that a URL points to, if the room belongs to this company. */
export function targetOf(href: string): { room: string; seq: string | undefined } | undefined {
  const { origin, pathname } = new URL(href, location.origin);
  // Each office has its own origin, and room ids are the same at all of them.
  const [, room, seq] = /^\/rooms\/([0-9a-f]{32})(?:\/(\d+))?$/.exec(pathname) ?? [];
  return room && (roomOf(room).peek() || isOwnOrigin(origin)) ? { room, seq } : undefined;
}

function link(href: string, children: ComponentChildren): VNode {
  const { origin, pathname, search } = new URL(href, location.origin);
  if (targetOf(href)) return <a href={pathname + search}>{children}</a>;
  if (origin === location.origin) return <a href={href}>{children}</a>;
  return (
    <a href={href} title={href} target="_blank" rel="noopener noreferrer">
      {children}
    </a>
  );
}
