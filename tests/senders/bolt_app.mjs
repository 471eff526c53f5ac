// A Slack app in Bolt for JavaScript. It prints its port. Its working directory has the package.
import { createRequire } from 'node:module';

const { App } = createRequire(`${process.cwd()}/`)('@slack/bolt');

const app = new App({
  token: process.env.BOT_TOKEN,
  signingSecret: process.env.SLACK_SIGNING_SECRET,
  clientOptions: { slackApiUrl: process.env.API_URL },
});

app.command('/echo', async ({ ack, respond, command }) => {
  await ack();
  await respond({ text: `echo: ${command.text}`, response_type: 'in_channel' });
});

app.event('app_mention', async ({ event, client, say }) => {
  await client.reactions.add({ channel: event.channel, timestamp: event.ts, name: 'eyes' });
  await client.filesUploadV2({ channel_id: event.channel, filename: 'event.txt', content: event.text });
  await say({ text: `<@${event.user}> said ${event.text}`, thread_ts: event.ts });
});

// The app may run under a wrapper, which does not pass on signals.
process.stdin.on('end', () => process.exit()).resume();

const server = await app.start({ host: '127.0.0.1', port: 0 });
console.log(server.address().port);
