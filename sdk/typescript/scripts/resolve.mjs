/**
 * Resolves `hansard` as if this file had imported it. A package can import itself by name.
 * @type {import('node:module').ResolveHook}
 */
export const resolve = (specifier, context, next) =>
  next(specifier, /^hansard(\/|$)/.test(specifier) ? { ...context, parentURL: import.meta.url } : context);
