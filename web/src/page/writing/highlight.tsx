// Syntax highlighting with lowlight, which runs the highlight.js grammars and returns tokens instead of HTML.
import { common, createLowlight } from 'lowlight';
import type { ComponentChildren } from 'preact';

/**
 * Code with a longer line is not highlighted. Grammars take quadratic time on long lines, which any user could send.
 */
const MAX_LINE_LENGTH = 500;
const MAX_CODE_LENGTH = 8000;

const lowlight = createLowlight(common);
type Token = ReturnType<typeof lowlight.highlight>['children'][number];

export function highlight(code: string, language: string): ComponentChildren {
  const isSmall = code.length <= MAX_CODE_LENGTH && code.split('\n').every(({ length }) => length <= MAX_LINE_LENGTH);
  return isSmall && lowlight.registered(language) ? lowlight.highlight(language, code).children.map(renderToken) : code;
}

function renderToken(token: Token): ComponentChildren {
  if (token.type !== 'element') return token.type === 'text' ? token.value : null;
  // Use only the `hljs-` class. A token's other classes are unprefixed, and could clash with the page's classes.
  const kind = (token.properties.className as string[]).find(name => name.startsWith('hljs-'));
  return <span class={kind}>{token.children.map(renderToken)}</span>;
}
