var e=`rules-text = The policy controls who can message whom and what can be sent. A new version requires approval by a second operator.
rules-version = Version
rules-number = { $force ->
        [yes] Version { $version } (active)
       *[no] Version { $version }
    }
rules-since = Active since { $day }.
rules-never = Proposed, not active.
rules-book = Policy text
rules-as-text = View full text
rules-changes = Changes from the active policy:
rules-line = { $in ->
        [old] removed:
       *[new] added:
    }
rules-edit = Edit
rules-write = Create policy
rules-propose = Submit for approval
rules-check = Preview impact
rules-splits = { $rooms ->
        [0] No conversations would lose members
        [one] 1 conversation would lose members
       *[other] { $most ->
                [yes] At least { $rooms } conversations would lose members
               *[no] { $rooms } conversations would lose members
            }
    }
rules-check-ended = Show users no longer covered
rules-none-ended = In the last 30 days, no user has left a group or zone covered by a rule.
rules-ended = { $people ->
        [one] After a group or zone change, the rule “{ $rule }” no longer applies to 1 user: { $names }
       *[other] After group or zone changes, the rule “{ $rule }” no longer applies to { $people } users, including { $names }
    }
rules-end = { $people ->
        [one] The rule “{ $rule }” would no longer apply to 1 user: { $names }
       *[other] The rule “{ $rule }” would no longer apply to { $people } users, including { $names }
    }
rules-leave = { $more ->
        [0] { $names } would be removed (out of { $members } members)
       *[other] { $names } and { $more } more would be removed (out of { $members } members)
    }
rules-parted = { $names } would no longer be able to message each other

## Blocked activity
stopped = Blocked activity
stopped-what = { $what ->
        [leavers] { $who } tried to deactivate { $talks } users at once. This may be a mistake, so further deactivations are paused
        [link] { $who } sent the same link to { $talks } conversations: { $host }
       *[text] { $who } sent the same text or file to { $talks } conversations
    }
stopped-when = Blocked since { $since }. Expires: { $until }
stopped-release = Unblock
cut-off = Suspend…
cut-off-person = Suspend { $name }
cut-off-text = Suspend the account if it has been compromised. All its sessions and tokens are revoked within a second, and sign-in is blocked until an operator reactivates it.
cut-off-why = Reason
cut-off-now = Suspend account
cut-off-sent = { $messages ->
        [0] Account suspended. No messages sent since { $since }.
       *[other] Account suspended. Sent since { $since }: { $messages ->
                [one] 1 message
               *[other] { $messages } messages
            } in { $talks ->
                [one] 1 conversation.
               *[other] { $talks } conversations.
            }
    }
cut-off-redact = Delete these messages
cut-off-redacted = Deleted: { $done } of { $all }.
leavers-release = Deactivate these users

## Policy overview
sides = Who can message whom
sides-hint = Select a cell to see which rule applies.
sides-meeting = { $meeting ->
        [free] Allowed
        [ask] Needs approval
        [never] Blocked
       *[depends] Varies
    }
sides-pair = { $one } and { $other }:
sides-why = { $meeting ->
        [free] messaging is allowed
        [ask] messaging requires approval
       *[never] messaging is blocked
    }
sides-rule = (rule “{ $rule }”)

## Dry run
rehearsal = Policy dry run
rehearsal-text = A dry run tests the policy against recent messages, using current room memberships. The results reveal information about content, so the run is logged and covers only messages you can access for a case.
rehearsal-no-case = You need a case first. Open one and request access for yourself, which requires a second approval.
rules-rehearse = Dry run
rehearsal-case = Case
rehearsal-reason = Reason
rehearsal-days = Days to include
rehearse = Start dry run
rehearsal-sum = Messages checked: { $messages }. Messages from users who would have been excluded: { $stopped }.
rehearsal-partial = In very busy rooms, only the latest messages were checked.
rehearsal-rule = { $answer ->
        [refuse] Would have blocked
        [hold] Would have held
        [ask] Would have warned about
       *[log] Would have logged
    } { $messages ->
        [one] 1 message.
       *[other] { $messages } messages.
    }
rehearsal-room = Excluded users: { $more ->
        [0] { $names }
       *[other] { $names } and { $more } more
    }. Messages they sent: { $stopped }. Messages they would not have received: { $unread }.

## Webhook targets
targets = Webhook targets
targets-text = Outgoing webhooks and slash commands can send messages only to these hosts. The rules for external users also apply to external targets.
preview-hosts = Link previews
preview-hosts-text = Links to these hosts get a preview. The server requests each link when a message is sent, so the host learns the link.
target-internal = Internal
target-https = HTTPS only
target-http = HTTPS or unencrypted HTTP
target-networks = Allowed networks: { $networks }
`;export{e as default};