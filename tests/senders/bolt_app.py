"""A Slack app in Bolt for Python. It prints its port, and reads its secrets from Bolt's own variables."""

import os
import wsgiref.simple_server
from typing import Any

import slack_bolt
import slack_sdk
from slack_bolt.adapter.wsgi import SlackRequestHandler

app = slack_bolt.App(client=slack_sdk.WebClient(os.environ["BOT_TOKEN"], base_url=os.environ["API_URL"]))


@app.command("/echo")
def echo(ack: slack_bolt.Ack, respond: slack_bolt.Respond, command: dict[str, Any]) -> None:
    ack()
    respond(f"echo: {command['text']}", response_type="in_channel")


@app.event("app_mention")
def greet(event: dict[str, Any], context: slack_bolt.BoltContext, client: slack_sdk.WebClient) -> None:
    client.reactions_add(channel=event["channel"], timestamp=event["ts"], name="eyes")
    client.files_upload_v2(channel=event["channel"], filename="event.txt", content=event["text"])
    context.say(f"<@{event['user']}> said {event['text']}", thread_ts=event["ts"])


with wsgiref.simple_server.make_server("127.0.0.1", 0, SlackRequestHandler(app)) as server:
    print(server.server_port, flush=True)
    server.serve_forever()
