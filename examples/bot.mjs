// A bot that answers "ping" with "pong" exactly once, also for messages that were sent while it was not running.
// Set HANSARD_URL and HANSARD_TOKEN, then run `node bot.mjs`. See docs/integrate/typescript.md.
import { connect, runBot } from 'hansard';

const client = await connect();
console.log(`connected as ${client.person}`);

await runBot(client, async message => {
  if (message.text.trim().toLowerCase() === 'ping') {
    await message.reply('pong');
  }
});
