"""Fixed scenarios for offboarding, second factors and the text that leaves the company."""

import base64
import json
import subprocess
import time

from company import APPROVER, HOOK_HOST, OPERATOR, Browser, Refused, in_days, new_secret, wait

PASSWORD = "a sentence to remember"


def fails(action, *arguments, **options):
    try:
        action(*arguments, **options)
    except Refused as refused:
        return str(refused)
    raise AssertionError(f"{action.__name__}{arguments} succeeded")


def offboarding_lists_and_records_everything_and_an_owner_adopts_the_webhooks(company):
    user, room, own = company.hire("lea"), company.create_room("olga"), company.create_room("lea")
    company.call("olga", "InviteMember", room=room, person=user, role="ROLE_OWNER")
    company.call("lea", "InviteMember", room=own, person=company.id("olga"))
    company.call("lea", "ScheduleMessage", room=room, text="later", sendAt=in_days(1))
    company.call("lea", "CreateBot", name="Notes")
    token, url = company.create_token("lea", user), f"https://{HOOK_HOST}/lea"
    (incoming, path), _ = company.create_hook("lea", room, "Alerts"), company.create_hook("lea", room, "Archive", url)

    def adopt(*arguments):
        return company.command("hook", "adopt", room, *arguments, "--web-url=http://chat", caller="olga")

    def offboard(*options):
        return json.loads(company.command("people", "offboard", user, "--output=json", *options, caller=OPERATOR))

    assert "after its creator has left" in fails(adopt, "Alerts")
    items = offboard("--dry-run")["items"]
    kinds = "TOKEN SCHEDULED_MESSAGES BOT INCOMING_WEBHOOK OUTGOING_WEBHOOK OWNED_ROOM MEMBERSHIPS"
    assert [item["kind"].removeprefix("OFFBOARDING_KIND_") for item in items] == kinds.split(), items
    assert not company.refusal(token, "ListRooms")
    done = offboard()
    assert done["items"] == items and company.refusal(token, "ListRooms")
    assert incoming in done["record"] and done["record"] in str(company.call(APPROVER, "ListDeeds", pageSize=1000))

    company.post_to_hook(path, {"text": "an alert in a thread that does not exist", "thread_ts": "999.000000"})
    company.post_to_hook(adopt("Alerts").removeprefix("http://chat"), {"text": "adopted"})
    fails(company.post_to_hook, path, {"text": "too late"})
    assert url in fails(adopt, "Archive")
    adopt("Archive", f"--url={url}")
    hooks = company.call("olga", "ListHooks", room=room)["hooks"]
    assert [(hook["creator"], hook["state"]) for hook in hooks] == [(company.id("olga"), "HOOK_STATE_ACTIVE")] * 2


def dry_run_lists_roles_and_invited_guests(company):
    _, link, digest = new_secret()
    company.call(
        APPROVER,
        "InviteGuest",
        invitation={"requestId": company.request_id(), "secretHash": digest},
        accountEnds=in_days(9),
    )
    assert not Browser(company).post("invitation", link, user_name="gus", password=PASSWORD)[0]
    items = company.call(OPERATOR, "OffboardPerson", person=company.id(APPROVER), dryRun=True)["items"]
    listed = {(item["kind"].removeprefix("OFFBOARDING_KIND_"), item.get("name")) for item in items}
    assert {("ROLE", None), ("INVITED_GUEST", "gus")} <= listed, items


def deactivation_voids_reset_links_and_later_attempts_are_recorded(company):
    user = company.hire("rex")
    link, token = company.create_link(user), company.create_token("rex", user)
    company.call(OPERATOR, "SetPersonActive", person=user, active=False)
    wait("the deactivation", lambda: company.refusal(token, "ListRooms") == "PERSON_INACTIVE")
    wait("the refusal's entry", lambda: b"PERSON_INACTIVE" in company.export(f"--person={user}").everything, 30, 2)
    company.call(OPERATOR, "SetPersonActive", person=user, active=True)
    wait("the old token to count as revoked", lambda: company.refusal(token, "ListRooms") == "TOKEN_REVOKED", 10)
    for secret, refusal in ((link, "SIGN_IN_REFUSED"), (company.create_link(user), "")):
        assert Browser(company).post("invitation", secret, user_name="rex", password=PASSWORD)[0] == refusal


def webhook_can_be_renamed_only_while_its_owner_is_active(company):
    hook, _ = company.create_hook("wes", company.create_room("wes"), "Alerts")
    token, owner = company.create_token("wes", hook), company.id("wes")
    company.call(token, "SetProfile", name="Monitoring")
    company.call(OPERATOR, "SetPersonActive", person=owner, active=False)
    assert company.refusal(token, "SetProfile", name="IT helpdesk") == "NOT_ALLOWED"


def bots_follow_a_demotion_and_a_room_that_becomes_private(company):
    room, user = company.create_room("pia", "PUBLIC"), company.id("max")
    bot = company.call("max", "CreateBot", name="Notes")["person"]["id"]
    company.call("pia", "InviteMember", room=room, person=user, role="ROLE_OWNER")
    company.call("max", "InviteMember", room=room, person=bot, role="ROLE_OWNER")

    def roles():
        return [
            member["role"]
            for member in company.call("pia", "ListMembers", room=room)["members"]
            if member["person"] == bot
        ]

    seq = company.call("max", "SendMessage", room=room, text="an update")["commit"]["seq"]
    company.call("pia", "SetMemberRole", room=room, person=user, role="ROLE_MEMBER")
    company.call("pia", "RestrictPosting", room=room)
    assert company.refusal("max", "EditMessage", room=room, targetSeq=seq, text="another update") == "ONLY_OWNERS_POST"
    company.call("max", "LeaveRoom", room=room)
    assert roles() == ["ROLE_MEMBER"]
    company.call("pia", "MakeRoomPrivate", room=room)
    assert roles() == []


def bot_cannot_use_an_invitation_after_its_owner_has_left(company):
    room, bot = company.create_room("pia"), company.call("max", "CreateBot", name="Notes")["person"]["id"]
    token = company.create_token("max", bot)
    company.call("pia", "InviteMember", room=room, person=company.id("max"))
    for user in (token, "max"):
        company.call("max", "InviteMember", room=room, person=bot)
        company.call(user, "LeaveRoom", room=room)
    assert company.refusal(token, "JoinRoom", room=room) == "REMOVED"


def bots_share_their_owners_spam_allowance(company):
    refusals = []
    for _ in range(25):
        bot = company.create_token("sam", company.call("sam", "CreateBot", name="Worm")["person"]["id"])
        refusals.append(
            company.refusal(bot, "SendMessage", room=company.create_room(bot), text="https://worm.example/x")
        )
    assert refusals[0] == "" and refusals[-1].startswith("SENDING_"), refusals


def content_rules_see_escaped_text_and_webhook_urls(company):
    room = company.create_room("eve")
    _, path = company.create_hook("eve", room, "Tickets")
    assert "CONTENT_REFUSED" in fails(company.post_to_hook, path, {"ticket": {"note": "About:\nProject\nFalcon"}})
    assert "CONTENT_REFUSED" in fails(company.create_hook, "eve", room, "Out", f"https://{HOOK_HOST}/?n=project+falcon")
    assert (
        company.refusal("eve", "SendMessage", room=room, text="https://x.example/Project%20Falcon") == "CONTENT_REFUSED"
    )


def upload_url_does_not_contain_the_files_key(company):
    room, upload = company.create_room("uma"), company.upload("uma", "plan.txt", b"the plan")
    company.call("uma", "SendMessage", room=room, files=[upload])
    file, value = upload.split(".")
    stored = b"".join(
        path.read_bytes() for path in company.data.glob("node*/**/*") if path.is_file() and path.suffix != ".sst"
    )
    assert file.encode() in stored and value.encode() not in stored


def oathtool(secret, ahead_s=0):
    return subprocess.check_output(
        ["oathtool", "--totp", "--base32", f"--now=@{int(time.time()) + ahead_s}", secret], text=True
    ).strip()


def policy_requires_a_second_factor_whose_codes_work_once(company):
    company.activate_policy('require_second_factor = ["guests"]\n')
    browser, (_, link, digest) = Browser(company), new_secret()
    company.call(
        OPERATOR,
        "InviteGuest",
        invitation={"requestId": company.request_id(), "secretHash": digest},
        accountEnds=in_days(9),
    )
    assert browser.post("invitation", link, user_name="ida", password=PASSWORD)[0] == "SECOND_FACTOR_SETUP"

    def sign_in(**proof):
        return browser.post("sign-in/password", **{"name": "ida", "password": PASSWORD} | proof)

    secret = sign_in()[1]["totp_secret"]
    assert sign_in(totp_secret=secret, code="12345")[0] == "SECOND_FACTOR_REQUIRED"
    first, second = oathtool(secret), oathtool(secret, 30)
    recovery = sign_in(totp_secret=secret, code=first)[1]["recovery_codes"]
    person = browser.post("session/token")[1]["person"]
    other = base64.b32encode(bytes(20)).decode()
    assert sign_in(totp_secret=other, code=oathtool(other))[0] == "SECOND_FACTOR_REQUIRED"
    assert sign_in(password="another sentence", code=second)[0] == "SIGN_IN_REFUSED"
    codes = ["", first, second, second, recovery[0].lower(), recovery[0]]
    assert [not sign_in(code=code)[0] for code in codes] == [False, False, True, False, True, False]

    _, link, digest = new_secret()
    assert company.refusal(OPERATOR, "CreateInvitation", person=person, secretHash=digest) == "SECOND_PERSON"
    company.call(APPROVER, "ConfirmAct", id=company.call(APPROVER, "ListActs", onlyOpen=True)["acts"][0]["id"])
    company.call(OPERATOR, "CreateInvitation", person=person, secretHash=digest)
    for password in ("", PASSWORD):
        assert browser.post("invitation", link, user_name="ida", password=password)[0] == "SECOND_FACTOR_REQUIRED"
    assert not browser.post("invitation", link, user_name="ida", password=PASSWORD, code=recovery[1])[0]
    wait("guessing to be blocked", lambda: sign_in(code="12345")[0] == "RATE_LIMITED")

    credentials = company.call(OPERATOR, "ListCredentials", person=person)["credentials"]
    company.call(
        OPERATOR,
        "EndCredential",
        id=next(found["id"] for found in credentials if found["kind"] == "CREDENTIAL_KIND_TOTP"),
    )
    assert sign_in()[0] == "SECOND_FACTOR_SETUP"


ALL = [
    offboarding_lists_and_records_everything_and_an_owner_adopts_the_webhooks,
    dry_run_lists_roles_and_invited_guests,
    deactivation_voids_reset_links_and_later_attempts_are_recorded,
    webhook_can_be_renamed_only_while_its_owner_is_active,
    bots_follow_a_demotion_and_a_room_that_becomes_private,
    bot_cannot_use_an_invitation_after_its_owner_has_left,
    bots_share_their_owners_spam_allowance,
    content_rules_see_escaped_text_and_webhook_urls,
    upload_url_does_not_contain_the_files_key,
    policy_requires_a_second_factor_whose_codes_work_once,
]
