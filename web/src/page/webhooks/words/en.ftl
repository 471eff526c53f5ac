## The list
hooks-none = This room has no webhooks.
hooks-intro = Webhooks let other tools post here, receive this room's messages, or answer slash commands.
hooks-need-https = To add a webhook or rotate its secret, open Hansard over HTTPS.
hooks-refresh = Refresh
hook-add = Add webhook
hook-does = { $kind ->
        [HOOK_KIND_OUTGOING] Sends this room's messages to { $host }
        [HOOK_KIND_COMMAND] Sends /{ $command } commands to { $host }
       *[other] Posts messages in this room
    }
hook-creator = Added by { $who } on { $day }
hook-can-mention = Can mention people
hook-state = { $state ->
        [HOOK_STATE_ACTIVE] Active
        [HOOK_STATE_FAILING] Failing
        [HOOK_STATE_PAUSED] Paused
        [HOOK_STATE_BLOCKED] Blocked
        [HOOK_STATE_NO_ACCESS] No access
        [HOOK_STATE_SECRET_REVOKED] Secret revoked
       *[other] Inactive
    }
hook-advice = { $state ->
        [HOOK_STATE_FAILING] Messages are waiting. Hansard keeps retrying, and delivers them in order.
        [HOOK_STATE_PAUSED] Nothing is delivered until an owner resumes this webhook.
        [HOOK_STATE_BLOCKED] Company policy no longer allows { $host }. Ask an operator to add it to the policy's webhook targets.
        [HOOK_STATE_NO_ACCESS] Its bot was removed or suspended, its creator is deactivated or has left the room, or the room is closed.
        [HOOK_STATE_SECRET_REVOKED] Rotate the secret to use this webhook again.
       *[other] This webhook isn't working.
    }
hook-failed = { $attempts ->
        [one] Last failure: { $time }.
       *[other] Last failure: { $time } ({ $attempts } in a row).
    }
hook-failure = { $code ->
        [DNS] The host name couldn't be resolved.
        [ADDRESS_NOT_ALLOWED] The host's address isn't public. Ask an operator to add its network to the webhook target in the policy.
        [CONNECTION] The connection failed.
        [TLS] The secure connection failed. Check the receiver's certificate.
        [TIMEOUT] The receiver didn't respond in time.
        [REDIRECT] The receiver responded with a redirect, which is never followed. Add a webhook with the final URL.
        [HTTP_STATUS] The receiver responded with HTTP status { $status }.
        [ANSWER_NOT_POSTED] The receiver's answer couldn't be posted.
       *[other] The cause is unknown.
    }
hook-manage = Manage webhook { $name }
hook-action = { $action ->
        [adopt] Adopt…
        [resume] Resume…
        [rotate] Rotate secret…
       *[revoke] Revoke…
    }

## Dialogs
hook-dialog = { $step ->
        [adopt] Adopt { $name }?
        [create] Add webhook
        [rotate] Rotate the secret of { $name }?
        [resume] Resume { $name }?
        [revoke] Revoke { $name }?
       *[secret] Connect { $name }
    }
hook-adopt = Adopt
hook-orphaned = Its creator has left. Adopt it or revoke it.
hook-adopt-incoming = The webhook becomes yours, and gets a new URL. The old URL stops working.
hook-adopt-outgoing = The webhook becomes yours, and gets a new signing secret. New messages will be sent to this URL, so check who controls it.
hook-type = Type
hook-kind = { $kind ->
        [HOOK_KIND_OUTGOING] Outgoing webhook
        [HOOK_KIND_COMMAND] Slash command
       *[other] Incoming webhook
    }
hook-kind-text = { $kind ->
        [HOOK_KIND_OUTGOING] Sends every new message, edit and deletion in this room to a URL.
        [HOOK_KIND_COMMAND] Sends the messages that start with its command to a URL.
       *[other] Lets a tool post here. Works with tools that support Slack or Mattermost webhooks.
    }
hook-name = Name
hook-name-hint = Shown as the sender of its messages
hook-command = Command
hook-command-built-in = /{ $command } is a built-in command, which the web client runs instead of yours. Choose another word.
hook-url = URL
hook-url-text = Company policy must allow this host. All members can see the host, but not the rest of the URL.
hook-mentions = Allow mentions
hook-mentions-text = Its messages can notify people, including everyone in the room.
hook-rotate = Rotate secret
hook-rotate-url = You'll get a new URL. The current URL stops working immediately, so update every tool that uses it.
hook-rotate-secret = You'll get a new signing secret, which is used immediately. The receiver can't verify requests until you update it.
hook-resume = Resume
hook-resume-text = Hansard will retry now, and deliver the waiting messages to { $host } in order.
hook-skip = Skip the waiting messages
hook-skip-text = They will never be delivered. You can't undo this.
hook-skip-and-resume = Skip and resume
hook-revoke-text = The webhook stops working immediately, and its bot leaves the room. Its messages remain. You can't undo this.

## Secrets
hook-url-once = Copy this URL into your tool now. It won't be shown again. Anyone who has it can post in this room.
hook-secret-once = Copy this secret into the receiver now. It won't be shown again.
hook-secret-url = Webhook URL
hook-secret = Signing secret
hook-secret-text = With this secret and a Standard Webhooks library, the receiver can verify that a request comes from Hansard.
hook-example = Try it in a terminal
hook-example-text = Hello from curl
hook-done = Done

## Refusals
hook-unknown = This webhook has been revoked.
hook-target-not-allowed = Company policy doesn't allow webhooks to { $target }. Ask an operator to add this address to the policy's webhook targets, then try again.
