// Preloaded by `run.sh exec`, so that a program anywhere imports this checkout's SDK as `hansard`.
import { registerHooks } from 'node:module';

// A package can import itself by name, so resolve the name as if this file had imported it.
registerHooks({
  resolve: (specifier, context, next) =>
    next(specifier, /^hansard(\/|$)/.test(specifier) ? { ...context, parentURL: import.meta.url } : context),
});
