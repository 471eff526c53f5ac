// The grammars of highlight.js, by lowlight, which gives a tree of tokens instead of HTML.
import { common, createLowlight } from 'lowlight';
import type { ComponentChildren } from 'preact';

/** Grammars take quadratic time on long lines, and anybody can send one. */
const LONGEST_LINE = 500;
const LONGEST_CODE = 8000;

const lowlight = createLowlight(common);
type Token = ReturnType<typeof lowlight.highlight>['children'][number];

export function highlight(code: string, language: string): ComponentChildren {
  const isSmall = code.length <= LONGEST_CODE && code.split('\n').every(({ length }) => length <= LONGEST_LINE);
  return isSmall && lowlight.registered(language) ? lowlight.highlight(language, code).children.map(draw) : code;
}

function draw(token: Token): ComponentChildren {
  if (token.type !== 'element') return token.type === 'text' ? token.value : null;
  // Its other classes have no prefix, and could be those of the page.
  const kind = (token.properties.className as string[]).find(name => name.startsWith('hljs-'));
  return <span class={kind}>{token.children.map(draw)}</span>;
}
