"""Tests webhooks with the programs and libraries that companies use, and with the recipes of the manual.

Run it with the Python of `scripts/tools.sh senders`. Alertmanager needs root, or unprivileged user namespaces.
"""

# Promise manual-works.

import argparse
import functools
import os
import pathlib
import subprocess
import tempfile
import urllib.parse
from collections.abc import Callable

import alertmanager
import apprise
import receiver
import slack_apps
import slack_sdk
import slack_sdk.errors
import standardwebhooks
from support import OWNER, TIMEOUT_SECONDS, Cluster, Room, recipe, wait_until


def shell(script: str, **variables: str) -> str:
    command, environment = ["bash", "-euo", "pipefail", "-c", script], os.environ | variables
    return subprocess.check_output(command, env=environment, text=True, timeout=TIMEOUT_SECONDS)


def quick_start_posts_an_alert(room: Room) -> None:
    cluster = room.cluster
    script = f'eval "$(hansard dev env {OWNER} --data "$DATA")"\n{recipe("Create a webhook", "sh")}'
    script += recipe("Post a message", "sh")
    output = shell(f'hansard() {{ "$PROGRAM" "$@"; }}\n{script}', PROGRAM=str(cluster.hansard), DATA=str(cluster.data))
    assert 'bot "Monitoring"  **Disk full** on db1' in output, output


def curl_posts_in_three_spellings(room: Room) -> None:
    assert shell(recipe("curl", "sh"), HOOK=room.create_hook("cron")) == "okokokok"
    expected = ["Backup finished", "Backup & restore finished", "Backup is 100% done", "Backup verified"]
    assert room.texts() == expected, room.texts()


def curl_retry_with_a_delivery_id_posts_once(room: Room) -> None:
    script = recipe("Avoid duplicates", "sh")
    assert shell(script * 2, HOOK=room.create_hook("cron")) == "okok"
    assert len(room.texts()) == 1, room.texts()


def alertmanager_posts_firing_and_resolved_once(package: pathlib.Path, room: Room) -> None:
    """Both receivers are those of the manual. Each posts to its own room."""
    rooms = {"slack": room, "native": Room(room.cluster, "native")}
    routes = "".join(f"    - {{receiver: {name}, continue: true}}\n" for name in rooms)
    config = f"route:\n  receiver: slack\n  group_wait: 0s\n  group_interval: 1s\n  routes:\n{routes}receivers:\n"
    for (name, target), heading in zip(rooms.items(), ("Alertmanager", "Alertmanager without templates"), strict=True):
        entry = recipe(heading, "yaml").removeprefix("receivers:\n").replace("name: hansard", f"name: {name}")
        config += entry.replace("https://chat.example.com/hooks/SECRET", target.create_hook("Alertmanager"))
    with alertmanager.running(package, config) as manager:
        for resolved, requests in (False, 2), (True, 4):
            manager.report("DiskFull", "db1 has no space left", resolved)
            wait_until(
                "Alertmanager has its responses",
                lambda requests=requests: manager.metric("notification_latency_seconds_count") >= requests,
            )
        # Alertmanager discards a group once it has reported it as resolved, so no further request can follow.
        wait_until("the alert is discarded", lambda: manager.metric("dispatcher_aggregation_groups") == 0)
        assert manager.metric("notification_requests_total") == 4
        assert manager.metric("notification_requests_failed_total") == 0
    for target in rooms.values():
        texts = target.texts()
        assert len(texts) == 2 and all("DiskFull" in text and "db1 has no space left" in text for text in texts), texts
        assert "firing" in texts[0].lower() and "resolved" in texts[1].lower(), texts


def slack_webhook_client_posts_blocks(room: Room) -> None:
    client = slack_sdk.WebhookClient(room.create_hook("CI"))
    section = {"type": "section", "text": {"type": "mrkdwn", "text": "*Build* <https://ci.example.com/42|42> passed"}}
    response = client.send(blocks=[section])
    assert (response.status_code, response.body) == (200, "ok")
    assert room.texts() == ["**Build** [42](https://ci.example.com/42) passed"], room.texts()
    room.cluster.run("hook", "revoke", room.id, "CI")
    assert client.send(text="revoked").status_code == 404


def slack_web_client_posts_and_updates(room: Room) -> None:
    cluster = room.cluster
    bot = cluster.call(OWNER, "CreateBot", name="Zabbix")["person"]["id"]
    cluster.run("room", "invite", room.id, bot)
    token = cluster.run("token", "create", "test", f"--for={bot}")
    client = slack_sdk.WebClient(token, base_url=f"{cluster.url}/api/")
    assert client.auth_test()["user_id"] == bot
    posted = client.chat_postMessage(channel=room.id, text="Problem: db1 is down")
    client.chat_update(channel=posted["channel"], ts=posted["ts"], text="Resolved: db1 is up")
    [message], [edit] = room.events("message"), room.events("edit")
    assert (message["sender"], message["text"]) == (bot, "Problem: db1 is down"), message
    assert (edit["targetSeq"], edit["text"]) == (message["seq"], "Resolved: db1 is up"), edit
    try:
        client.chat_postMessage(channel=Room(cluster, "without the bot").id, text="not a member")
    except slack_sdk.errors.SlackApiError as error:
        assert error.response["error"] == "channel_not_found", error
    else:
        raise AssertionError("the bot posted in a private room of which it is not a member")


def apprise_posts_as_to_mattermost(room: Room) -> None:
    url = room.create_hook("Apprise").replace("http://", "mmost://").replace("/hooks/", "/")
    assert apprise.Apprise(url).notify(title="Backup failed", body="db1 is full")
    [text] = room.texts()
    assert "Backup failed\ndb1 is full" in text, text


def standard_webhooks_library_verifies_deliveries(room: Room) -> None:
    cluster, commands = room.cluster, Room(room.cluster, "commands")
    with receiver.running() as target:
        cluster.allow_target(target.port)
        first = standardwebhooks.Webhook(room.create_hook("Archive", f"--url={target.url}"))
        cluster.run("send", room.id, "Grüße")
        delivery = target.next()
        assert first.verify(delivery.body, delivery.headers)["data"]["text"] == "Grüße"

        second = standardwebhooks.Webhook(cluster.run("hook", "rotate", room.id, "Archive"))
        cluster.run("send", room.id, "after the rotation")
        delivery = target.next()
        assert second.verify(delivery.body, delivery.headers)["data"]["text"] == "after the rotation"
        try:
            first.verify(delivery.body, delivery.headers)
        except standardwebhooks.WebhookVerificationError:
            pass
        else:
            raise AssertionError("the old secret still signs deliveries")

        command = standardwebhooks.Webhook(commands.create_hook("Deployer", f"--url={target.url}", "--command=deploy"))
        cluster.run("send", commands.id, "/deploy web & api")
        delivery = target.next()
        command.verify(delivery.body, delivery.headers, json_parse=False)
        form = dict(urllib.parse.parse_qsl(delivery.body.decode()))
        assert (form["command"], form["text"]) == ("/deploy", "web & api"), form
        answer = slack_sdk.WebhookClient(form["response_url"]).send(text="Deployed", response_type="in_channel")
        assert (answer.status_code, commands.texts()) == (200, ["/deploy web & api", "Deployed"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("hansard", type=pathlib.Path, help="the program to test")
    parser.add_argument("alertmanager", type=pathlib.Path, help="the folder of `scripts/tools.sh alertmanager`")
    parser.add_argument("bolt", type=pathlib.Path, help="the folder of `scripts/tools.sh bolt`")
    parser.add_argument("-k", default="", metavar="TEXT", help="run the checks whose names contain TEXT")
    args = parser.parse_args()
    alerts = alertmanager_posts_firing_and_resolved_once
    javascript = slack_apps.bolt_for_javascript_answers_a_command_and_a_mention
    checks: list[Callable[[Room], None]] = [
        quick_start_posts_an_alert,
        curl_posts_in_three_spellings,
        curl_retry_with_a_delivery_id_posts_once,
        functools.update_wrapper(functools.partial(alerts, args.alertmanager), alerts),
        slack_webhook_client_posts_blocks,
        slack_web_client_posts_and_updates,
        slack_apps.slack_web_client_finds_users_and_rooms,
        slack_apps.slack_web_client_reads_reacts_and_deletes,
        slack_apps.slack_web_client_uploads_files,
        apprise_posts_as_to_mattermost,
        standard_webhooks_library_verifies_deliveries,
        slack_apps.bolt_for_python_answers_a_command_and_a_mention,
        functools.update_wrapper(functools.partial(javascript, args.bolt), javascript),
    ]
    if not (checks := [check for check in checks if args.k in check.__name__]):
        parser.error("no check matches -k")
    # Requests must go straight to the loopback interface, and commands only to this test's cluster.
    for name in [name for name in os.environ if name.lower().endswith("_proxy") or name.startswith("HANSARD_")]:
        del os.environ[name]
    with tempfile.TemporaryDirectory() as folder, Cluster(args.hansard, pathlib.Path(folder, "data")) as cluster:
        for check in checks:
            check(Room(cluster, check.__name__))
            print(f"ok: {check.__name__}", flush=True)


if __name__ == "__main__":
    main()
