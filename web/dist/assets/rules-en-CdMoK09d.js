var e=`rules-text = The rule book says who may talk to whom, and what may be sent. A new version takes a second operator's yes.
rules-version = Version
rules-number = { $force ->
        [yes] Version { $version }, in force
       *[no] Version { $version }
    }
rules-since = In force since { $day }.
rules-never = Proposed, and not in force.
rules-book = The rule book
rules-as-text = All of it, as a text
rules-changes = What it changes of the rules in force:
rules-line = { $in ->
        [old] taken out:
       *[new] new:
    }
rules-edit = Change
rules-write = Write a rule book
rules-propose = Propose
rules-check = Whom would it part?
rules-splits = { $rooms ->
        [0] No room and no direct talk would lose anybody
        [one] One room or direct talk would lose people
       *[other] { $most ->
                [yes] { $rooms } rooms and direct talks would lose people, and more
               *[no] { $rooms } rooms and direct talks would lose people
            }
    }
rules-check-ended = Whose rules have ended?
rules-none-ended = In the last 30 days nobody has left a group or zone for which a rule holds.
rules-ended = { $people ->
        [one] By a change of groups or zones the rule “{ $rule }” has ended for one person: { $names }
       *[other] By a change of groups or zones the rule “{ $rule }” has ended for { $people } people, such as { $names }
    }
rules-end = { $people ->
        [one] The rule “{ $rule }” would end for one person: { $names }
       *[other] The rule “{ $rule }” would end for { $people } people, such as { $names }
    }
rules-leave = { $more ->
        [0] { $names } would leave it, of { $members }
       *[other] { $names } and { $more } more would leave it, of { $members }
    }
rules-parted = { $names } could not talk any more

## What was stopped
stopped = Stopped
stopped-what = { $what ->
        [leavers] { $who } would lock out { $talks } people at once. That looks like a mistake, so nobody more is locked out
        [link] { $who } sent the same link to { $talks } talks: { $host }
       *[text] { $who } sent the same text or file to { $talks } talks
    }
stopped-when = Stopped at { $since }. It ends by itself: { $until }
stopped-release = Let it go on
cut-off = Cut off…
cut-off-person = Cut { $name } off
cut-off-text = Within a second all sessions and tokens end, and nothing new comes in until an operator lets them in again. Do this if the account was stolen.
cut-off-why = Why
cut-off-now = Cut off everywhere
cut-off-sent = { $messages ->
        [0] Cut off. Nothing was sent since { $since }.
       *[other] Cut off. Sent since { $since }: { $messages ->
                [one] one message
               *[other] { $messages } messages
            } in { $talks ->
                [one] one talk.
               *[other] { $talks } talks.
            }
    }
cut-off-redact = Delete all of it
cut-off-redacted = Deleted: { $done } of { $all }.
leavers-release = They have left: lock them out

## Who may talk to whom
sides = Who may talk to whom
sides-hint = Choose a field to see which rule says so.
sides-meeting = { $meeting ->
        [free] Yes
        [ask] If approved
        [never] Never
       *[depends] It depends
    }
sides-pair = { $one } and { $other }:
sides-why = { $meeting ->
        [free] they may talk
        [ask] they may talk once somebody has approved it
       *[never] they may not talk
    }
sides-rule = (rule “{ $rule }”)

## Rehearsal
rehearsal = What it would have stopped
rehearsal-text = The book is tried on what was said lately, in the rooms as they are now. As that tells what was said, it counts what a case lets you read, and is put on the record.
rehearsal-no-case = You have no such case yet: open one and give yourself a scope in it, to which a second person says yes.
rules-rehearse = What would it have stopped?
rehearsal-case = Case
rehearsal-reason = Why
rehearsal-days = Days back
rehearse = Rehearse
rehearsal-sum = Messages that were tried: { $messages }. Of people who would have been kept out: { $stopped }.
rehearsal-partial = Of very busy rooms the newest were tried.
rehearsal-rule = { $answer ->
        [refuse] Would have refused
        [hold] Would have held back
        [ask] Would have asked about
       *[log] Would have noted
    } { $messages ->
        [one] one message.
       *[other] { $messages } messages.
    }
rehearsal-room = Kept out: { $names }. Their messages: { $stopped }. Those that they would not have read: { $unread }.
`;export{e as default};