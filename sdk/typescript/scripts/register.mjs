// Preloaded by `run.sh exec`, so that a program anywhere imports this checkout's SDK as `hansard`.
import { register } from 'node:module';

register('./resolve.mjs', import.meta.url);
