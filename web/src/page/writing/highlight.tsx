// Syntax highlighting with lowlight, which runs the highlight.js grammars and returns tokens instead of HTML.
import { common, createLowlight } from 'lowlight';
import type { ComponentChildren } from 'preact';

/** Grammars take quadratic time on long lines, which any user could send. */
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
  // Use only the `hljs-` class. A token's other classes are unprefixed, and could clash with the page's classes.
  const kind = (token.properties.className as string[]).find(name => name.startsWith('hljs-'));
  return <span class={kind}>{token.children.map(draw)}</span>;
}
