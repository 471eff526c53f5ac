var e=`tab-talks = Talks
tab-collections = Collections
tab-reviews = Reviews
tab-cases = Cases
tab-proofs = Proof
tab-holds = Holds
tab-keeping = Retention
tab-quarantine = Quarantine
tab-looks = Looks
tab-notice = Notice

## Why somebody looks
why-look = Why are you looking?
why-look-text = Case and reason are put on the record with everything that you open. Records officers can see them.
case = Case
look-reason = What you are looking for
look-reason-hint = What was said about the order of 17 March
look-begin = Begin
look-end = End
looking = { $case } · { $reason }
no-case = You work on no case
no-case-text = Once a records officer lets you read something for a case, it is here.

## Talks
talk = Talk
find-text = Search all texts in scope, changed and deleted ones too
find-who = Who said it
looking-for = Searching…
record-hits = { $hits ->
        [0] Nothing found.
        [one] One entry found.
       *[other] { $more ->
                [yes] The first { $hits } entries.
               *[no] { $hits } entries found.
            }
    }
pick-hit = Choose no. { $seq } of { $who } in { $talk }
to-talks = Show all talks
newer = Newer
filter-talks = Find a talk by its room or its people
no-talks = Nothing is in scope
no-talks-text = There is no talk in which this case lets you read something.
since-day = since { $day }
entries = { $entries ->
        [one] one entry
       *[other] { $entries } entries
    }
as-of = As its people saw it on { $time }
as-of-now = As its people see it now
seen-at = As seen at
seen-now = Now
as-written = All that was ever written
people-then = { $people ->
        [one] One person was there
       *[other] { $people } people were there
    }
more-then = And { $people } more.
nothing-then = Nothing was said by then
nothing-then-text = Choose a later moment.
talk-gap = { $reason ->
        [GAP_REASON_ERASED] { $entries ->
                [one] One entry was erased for good
               *[other] { $entries } entries were erased for good
            }
        [GAP_REASON_RETENTION] { $entries ->
                [one] One entry is no longer kept
               *[other] { $entries } entries are no longer kept
            }
        [GAP_REASON_LOST] Entries may be missing here after a failover or a restore
       *[other] { $entries ->
                [one] One entry is out of your scope
               *[other] { $entries } entries are out of your scope
            }
    }
entry-number = No. { $seq }
edit-of = New text of no. { $seq }
redacted = Deleted
was-edited = Edited later
was-held = Written on { $time }, held for review, and let through by { $who }.
readers = Who could read it
readers-were = { $people ->
        [0] Nobody else could read it.
       *[other] It could be read by:
    }
file-opened-by = { $who } opened a file of no. { $seq } that no scanner could look into
show-versions = Show all its versions
hide-versions = Hide its versions
version-kind = { $kind ->
        [edit] { $who } changed it to
        [redaction] { $who } deleted it
       *[other] { $who } wrote
    }
because = Reason: { $reason }
file-judged = { $state ->
        [FILE_STATE_CLEAN] A scanner found nothing in a file of no. { $seq }
        [FILE_STATE_INFECTED] A scanner found a virus in a file of no. { $seq }
       *[other] No scanner could look into a file of no. { $seq }
    }
audit-scheduled = Scheduled
audit-scheduled-for = To be sent on { $time }. No other member sees this entry.
audit-call = Call, not recorded
audit-confirmations = Who has confirmed it
audit-confirmed-count = Confirmed by { $confirmed } of { $people }
audit-not-confirmed = Not confirmed
audit-confirmed-late = Late
talk-about = { $kind ->
        [acknowledgement_asked] { $who } gave members until { $due } to confirm no. { $seq }
        [acknowledged] { $who } confirmed having read no. { $seq }
        [acknowledgement_reminded] Those who had not confirmed no. { $seq } were reminded
        [call_joined] { $who } went to the call of no. { $seq }
        [schedule_cancelled] { $who } took scheduled message no. { $seq } back
        [schedule_failed] Scheduled message no. { $seq } was not sent
        [redaction] { $who } deleted no. { $seq }
        [reaction] { $who } reacted to no. { $seq } with { $reaction }
       *[other] { $who } took { $reaction } away from no. { $seq }
    }

## Cases
cases-text = A case says why somebody may read what others wrote.
no-cases = There is no case yet
open-case = Open a case
case-number = Number
case-number-hint = 2026-014
case-title = What it is about
case-opened = Opened on { $day } by { $who }
case-closed = Closed
change-case = Change case { $number }
close-case = Close
reopen-case = Open again
ask-scope = Let somebody read
ask-scope-text = A second records officer or operator has to agree. Each look is put on the record.
ask = Ask for it
auditor = Who reads
scope-what = What may be read
scope-life = For how long
scope-nobody = Choose who reads.
exports-direct = Direct messages may be exported, too
reviews-alone = For reviews alone
figures-alone = Only for figures without names
scope-state = { $state ->
        [SCOPE_STATE_ASKED] Waits for a second yes
        [SCOPE_STATE_GIVEN] Until { $day }
       *[other] Ended
    }
end-scope = End

## What it is about
extent-empty = Say what it is about: people, rooms, days or words.
extent-people = what { $names } could see
extent-rooms = in { $names }
extent-from = since { $day }
extent-until = before { $day }
extent-words = with { $words }
add-person = + Person
add-group = + Group
add-talk = + Room
take-away = Take away
find-group = Find a group by name
find-talk = Find a room, or paste its address

## Holds
holds-text = What a hold is about is kept, whatever retention or an erasure says.
no-holds = Nothing is on hold
place-hold = Place a hold
hold-now = Hold from now on
hold-what = What is kept
hold-reason = Why
hold-words = Only messages with one of these words
hold-words-hint = invoice, delivery date
hold-no-case = Open a case first.
hold-placed = Placed on { $day } by { $who }
hold-lifted = Lifted on { $day }
lift-hold = Lift…

## Retention
keeping-text = After this time messages are erased for good, unless a hold keeps them.
new-rule = New rule
keep-what = Which messages
keep-everything = All others
keep-one-room = Those of a room
keep-one-group = Those that a group's members write
keep-room = In the room “{ $name }”
keep-group = By { $name }
keep-nothing = Choose a room or a group.
keep-how-long = Days
keep-hint = To keep them for less time than now takes a second person's yes.
keep-ever = Kept for ever
keep-short = Kept for less than a day
keep-days = { $days ->
        [one] Kept for a day
       *[other] Kept for { $days } days
    }

## Looks
looks-text = Everything that is done with the record is an entry of it.
only-case = Only this case
deed = { $kind ->
        [auditor_read] looked
        [export] exported
        [account_changed] changed what somebody may do
        [case_saved] changed a case
        [scope_asked] asked for somebody to read
        [scope_ended] ended what somebody may read
        [hold_placed] placed a hold
        [retention_set] set, or asked to set, how long messages are kept
        [least_set] set, or asked to set, how long messages must be kept
        [erasure_asked] asked for a second yes to an erasure
        [erased] asked for an erasure
        [notice_published] published the notice
        [notice_accepted] accepted the notice
        [collection_saved] made or described a collection
        [collected] changed what is in a collection
        [act_asked] asked for a second yes
        [act_confirmed] gave the second yes
        [act_refused] refused the second yes
       *[other] { $kind }
    }

## The notice
notice-text = People accept it before they talk.
notice-published = Version { $version }, published on { $day } by { $who }
new-notice = New notice
new-notice-text = Everybody is asked to accept it before they can go on.
notice-words = Text
publish = Publish
programs-until = Programs go on without it until
programs-until-text = For bots and scripts whose owners need time.
accepted = { $people ->
        [one] One person has accepted it
       *[other] { $people } people have accepted it
    }
not-accepted = { $people ->
        [0] Nobody is missing
        [one] One person has not accepted it yet
       *[other] { $people } people have not accepted it yet
    }
and-more = And { $people } more.

## Whether all is there
proof-text = Each entry carries a fingerprint of all entries before it, and the machines that keep the record sign the newest one together. Nothing can be changed, taken out or put in later without it showing here.
proof-again = Check again
proof-good = The record is whole
proof-bad = The record needs a look
proof-entries = All { $entries } entries are there, signed by more than half of the machines that keep them. Checked by this browser at { $time }.
proof-since = What it has seen since { $day } is unchanged.
proof-first = From now on it also notices if any of them is ever changed.
proof-none = No machine has signed anything yet. Check again in a minute.
proof-fault = { $fault ->
        [unsigned] { $part }: only { $signed } of { $voters } machines have signed. Check again in a minute. If it stays so, ask the operators.
        [older] { $part }: entries are missing that this browser has seen. Check again in a minute. If it stays so, keep this browser's data and have an expert look.
        [silent] { $part }: the servers show nothing of it, though this browser has seen entries of it. Check again in a minute. If it stays so, keep this browser's data and have an expert look.
        [changed] { $part }: earlier entries are not what they were. Keep this browser's data, and have an expert look.
        [other] { $part }: this is another record than the one that this browser knows. It may have been restored from a backup: the operators can say when, and what was lost.
       *[broken] { $part }: what the servers say can't be read. Ask the operators.
    }
proof-anew = Watch this record from now on
proof-unchecked = This can't be checked here
proof-cannot = Your browser checks signatures only over https, and in a current version.
proof-column = Part
proof-size = Entries
proof-signed = By machines
proof-made = Signed
proof-signers = { $signed } of { $voters }
proof-meta = People and rights
proof-part = Rooms, part { $number }
proof-others = To prove it to others, export what they need. On any computer this checks an export:

## Collections
collection = Collection
collection-hint = One that is there, or the name of a new one.
collection-for = What it is for
collection-made = { $messages ->
        [one] One message · made on { $day } by { $who }
       *[other] { $messages } messages · made on { $day } by { $who }
    }
collection-empty = This collection is empty
collections-text = What matters in this case, with notes and tags. Whoever works on the case sees it.
no-collections = There is no collection yet
no-collections-text = Messages get there from a talk, or from what a search has found.
all-collections = All collections
new-collection = New collection
collect-one = Collect
collect-some = { $messages ->
        [one] Collect this message
       *[other] Collect these { $messages } messages
    }
collect-now = Collect
collect-note = Why it matters
collect-tags = Tags
collect-tags-hint = price, delivery
collected = It is in “{ $collection }”.
collected-by = By { $who }, { $day }
collected-gone = Out of your scope, or erased.
change-note = Change note
take-out = Take it out
hand-over = Hand it over
hand-over-text = An archive of all of it, with each version of each message, who could read it, and the proof that nothing was changed.
hand-over-as = As
hand-over-format = { $format ->
        [html] Pages, to be read and printed
        [eml] E-mails
       *[rsmf] RSMF, for Relativity and others
    }
hand-over-with = With
hand-over-files = The files of the messages
hand-over-notes = Notes and tags
hand-over-numbers = Production numbers begin with
hand-over-first = The first number
hand-over-blacken = What is kept back
hand-over-blacken-text = A table in CSV with the columns room, seq, passage, file and ground. Notes and tags are left out then.
hand-over-done = It is saved. Unpacked, it can be checked on any computer:
hand-over-left-out = { $files ->
        [one] One file is left out: nobody may open it, or it is kept back.
       *[other] { $files } files are left out: nobody may open them, or they are kept back.
    }
hand-over-elsewhere = What is kept back stands elsewhere, too, and is shown there:
hand-over-command = At a terminal this writes the same into a folder, however large it is:
export = Export
exporting = The archive is being written

## Reviews
reviews-waiting = Waiting
reviews-decided = Decided
no-reviews = Nothing waits for you
no-reviews-text = What a rule holds or finds, and what is drawn at random, is here, as far as this case lets you read it.
review-reason = { $reason ->
        [REVIEW_REASON_HELD] Held: nobody has seen it yet
        [REVIEW_REASON_FOUND] A rule found something
       *[other] Drawn at random
    }
review-kind = { $kind ->
        [renamed] new name of the room
        [scheduled] message to be sent later
        [edit] new text of no. { $seq }
        [room_created] name of a new room
        [topic] topic of the room
        [reaction] reaction to no. { $seq }
       *[other] { $kind }
    }
review-to = to { $who }
review-files = With files: { $names }
review-rules = Rule: { $rules }.
review-gone = Its text is gone: it was deleted or erased, or its time was over.
review-note = Why, for the record
review-decide = { $decision ->
        [REVIEW_DECISION_RELEASED] Let it through
        [REVIEW_DECISION_REJECTED] Keep it back
       *[other] Seen
    }
review-decided = { $decision ->
        [REVIEW_DECISION_RELEASED] { $who } let it through, { $time }.
        [REVIEW_DECISION_REJECTED] { $who } kept it back, { $time }.
       *[other] { $who } has seen it, { $time }.
    }
show-talk = Show the talk

## Quarantine
quarantine-text = Files that nobody can open. One that could not be checked can be opened by you, to those who see its message.
no-quarantine = No file is closed
quarantine-state = { $state ->
        [FILE_STATE_INFECTED] Virus
       *[other] Could not be checked
    }
release-file = Open it…
release-file-text = Everybody who sees the message can open the file then, though no scanner has looked into it. The record has that it was you, and why.
release-why = Why

## Isolation and failover
audit-recovered = Recovered from the office's disks after a failover. Originally sent { $time }.
audit-failover = Messages written in the { $office } office between { $since } and { $until } may be lost.
audit-restored = This room was restored from an earlier copy on { $until }. Messages written after that copy was made may be lost.
`;export{e as default};