tab-talks = Conversations
tab-collections = Collections
tab-reviews = Reviews
tab-cases = Cases
tab-proofs = Integrity
tab-holds = Legal holds
tab-keeping = Retention
tab-quarantine = Quarantine
tab-looks = Access log
tab-notice = Notice

## Audit sessions
why-look = Start an audit session
why-look-text = Everything you open is logged with this case and reason. Records officers can see the log.
case = Case
look-reason = Reason for access
look-reason-hint = Messages about the 17 March order
look-begin = Start session
look-end = End session
looking = { $case } · { $reason }
no-case = No cases assigned to you
no-case-text = A case appears here when a records officer grants you access.

## Conversations
talk = Conversation
find-text = Search all messages in scope, including edited and deleted ones
find-who = Sender
looking-for = Searching…
record-hits = { $hits ->
        [0] No results.
        [one] 1 entry found.
       *[other] { $more ->
                [yes] Showing the first { $hits } entries.
               *[no] { $hits } entries found.
            }
    }
pick-hit = Select entry { $seq } from { $who } in { $talk }
to-talks = Show all conversations
newer = Show newer
filter-talks = Filter by room or member
no-talks = No conversations in scope
no-talks-text = Your access for this case doesn't cover any conversations.
since-day = since { $day }
entries = { $entries ->
        [one] 1 entry
       *[other] { $entries } entries
    }
as-of = As members saw it on { $time }
as-of-now = As members see it now
seen-at = View as of
seen-now = Now
as-written = Full history
people-then = { $people ->
        [one] 1 member at that time
       *[other] { $people } members at that time
    }
more-then = And { $people } more.
nothing-then = No messages before this time
nothing-then-text = Choose a later time.
talk-gap = { $reason ->
        [GAP_REASON_ERASED] { $entries ->
                [one] 1 entry was permanently erased
               *[other] { $entries } entries were permanently erased
            }
        [GAP_REASON_RETENTION] { $entries ->
                [one] 1 entry was erased by the retention policy
               *[other] { $entries } entries were erased by the retention policy
            }
        [GAP_REASON_LOST] Entries may be missing here after a failover or a restore
       *[other] { $entries ->
                [one] 1 entry is outside your scope
               *[other] { $entries } entries are outside your scope
            }
    }
entry-number = Entry { $seq }
edit-of = Edit of entry { $seq }
redacted = Deleted
was-edited = Edited later
was-held = Written on { $time }, held for review, and released by { $who }.
readers = Who had access
readers-were = { $people ->
        [0] No one else had access.
       *[other] Users with access:
    }
file-opened-by = { $who } released an unscannable file in entry { $seq }
show-versions = Show edit history
hide-versions = Hide edit history
version-kind = { $kind ->
        [edit] Edited by { $who }
        [redaction] Deleted by { $who }
        [import_redaction] Deleted by import { $number }
       *[other] Written by { $who }
    }
because = Reason: { $reason }
file-judged = { $state ->
        [FILE_STATE_CLEAN] A file in entry { $seq } passed the virus scan
        [FILE_STATE_INFECTED] A virus was detected in a file in entry { $seq }
       *[other] A file in entry { $seq } couldn't be scanned
    }
audit-text-kind = { $kind ->
        [room_created] New room
        [topic] Topic
        [reaction] Reaction
        [reaction_ended] Removed reaction
        [renamed] Room name
        [redaction] Reason for deletion
        [removed] Reason for removal
       *[other] Reason
    }
audit-draft = Draft, never sent
audit-scheduled = Scheduled
audit-scheduled-for = Scheduled for { $time }. Other members can't see this entry.
audit-call = Call, not recorded
audit-confirmations = View confirmations
audit-confirmed-count = Confirmed by { $confirmed } of { $people }
audit-not-confirmed = Not confirmed
audit-left-room = Left the room: { $time }
audit-deactivated = Account deactivated
audit-confirmed-late = Late
talk-about = { $kind ->
        [acknowledgement_asked] { $who } requested read confirmation for entry { $seq }, due { $due }
        [acknowledged] { $who } confirmed reading entry { $seq }
        [acknowledgement_reminded] Members who hadn't confirmed entry { $seq } were reminded
        [call_joined] { $who } joined the call in entry { $seq }
        [link_preview] The links in entry { $seq } were fetched for previews
        [link_preview_removed] { $who } removed the link previews of entry { $seq }
        [schedule_cancelled] { $who } cancelled the scheduled message in entry { $seq }
        [schedule_failed] The scheduled message in entry { $seq } was not sent
        [redaction] { $who } deleted the message in entry { $seq }
        [import_redaction] Import { $number } deleted the message in entry { $seq }
        [reaction] { $who } reacted to entry { $seq } with { $reaction }
       *[other] { $who } removed { $reaction } from entry { $seq }
    }

## Cases
cases-text = A case documents why an auditor may read other users' messages.
no-cases = No cases yet
open-case = Open a case
case-number = Case number
case-number-hint = 2026-014
case-title = Title
case-opened = Opened on { $day } by { $who }
case-closed = Closed
change-case = Manage case { $number }
close-case = Close case
reopen-case = Reopen case
ask-scope = Grant access
ask-scope-text = Requires approval by a second records officer or operator. Every access is logged.
ask = Request approval
auditor = Auditor
scope-what = Scope
scope-life = Duration
scope-nobody = Select an auditor.
exports-direct = Allow exporting direct messages
reviews-alone = Reviews only
figures-alone = Anonymous statistics only
scope-state = { $state ->
        [SCOPE_STATE_ASKED] Pending approval
        [SCOPE_STATE_GIVEN] Until { $day }
       *[other] Ended
    }
end-scope = Revoke

## Scope
extent-empty = Define the scope by people, rooms, dates or keywords.
extent-people = messages visible to { $names }
extent-rooms = in { $names }
extent-from = since { $day }
extent-until = before { $day }
extent-words = containing { $words }
add-person = + Person
add-group = + Group
add-talk = + Room
take-away = Remove
find-group = Find a group by name
find-talk = Find a room or paste its link

## Legal holds
holds-text = A legal hold preserves messages, overriding retention policies and erasure requests.
no-holds = No legal holds
place-hold = New legal hold
hold-now = Place hold
hold-what = Messages to preserve
hold-reason = Reason
hold-words = Only messages containing any of these keywords
hold-words-hint = invoice, delivery date
hold-no-case = Open a case first.
hold-placed = Placed on { $day } by { $who }
hold-lifted = Lifted on { $day }
lift-hold = Lift hold…

## Retention
keeping-text = Messages are permanently erased after their retention period, unless they are under a legal hold.
new-rule = New rule
keep-what = Applies to
keep-everything = All other messages
keep-one-room = Messages in a room
keep-one-group = Messages from members of a group
keep-room = Messages in “{ $name }”
keep-group = Messages from { $name }
keep-nothing = Choose a room or a group.
keep-how-long = Retention period (days)
keep-hint = Shortening the retention period requires a second approval.
keep-ever = Kept indefinitely
keep-short = Kept for less than a day
keep-days = { $days ->
        [one] Kept for 1 day
       *[other] Kept for { $days } days
    }

## Access log
looks-text = Every compliance action, including reading the audit log, is itself logged.
only-case = Filter by case
deed = { $kind ->
        [auditor_read] accessed the audit log
        [export] exported data
        [account_changed] changed a user's permissions
        [account_created] created an account
        [link_created] created an invitation or password reset link
        [reset_mailed] had a password reset link sent by e-mail
        [guest_end_set] changed when a guest's account expires
        [case_saved] created or updated a case
        [scope_asked] requested access for an auditor
        [scope_ended] revoked an auditor's access
        [hold_placed] placed a legal hold
        [retention_set] set or requested a retention period
        [least_set] set or requested a minimum retention period
        [erasure_asked] requested approval for an erasure
        [erased] requested an erasure
        [notice_published] published the notice
        [notice_accepted] accepted the notice
        [collection_saved] created or updated a collection
        [collected] changed a collection's contents
        [act_asked] requested approval
        [act_confirmed] approved a request
        [act_refused] rejected a request
        [import_requested] requested an import
        [import_ended] ended an import
        [user_matched] reassigned imported history
       *[other] { $kind }
    }

## The notice
notice-text = Users must accept this notice before they can use Hansard.
notice-published = Version { $version }, published on { $day } by { $who }
new-notice = New notice
new-notice-text = All users must accept the new notice before they can continue.
notice-words = Text
publish = Publish
programs-until = Exempt bots and scripts until
programs-until-text = Gives their owners time to accept the notice.
accepted = { $people ->
        [one] 1 user has accepted
       *[other] { $people } users have accepted
    }
not-accepted = { $people ->
        [0] Everyone has accepted
        [one] 1 user hasn't accepted yet
       *[other] { $people } users haven't accepted yet
    }

## Integrity
proof-text = The servers that store the audit log jointly sign a cryptographic fingerprint of all its entries. This check detects entries that were later changed, removed or inserted.
proof-again = Check again
proof-good = Audit log verified
proof-bad = Audit log couldn't be verified
proof-entries = All { $entries } entries are signed by a majority of the servers that store them. Verified by this browser at { $time }.
proof-since = Every entry verified since { $day } is unchanged.
proof-first = Future checks in this browser will detect any change to these entries.
proof-none = No signatures are available yet. Check again in a minute.
proof-fault = { $fault ->
        [unsigned] { $part }: only { $signed } of { $voters } servers have signed. Check again in a minute. If the problem persists, contact an operator.
        [older] { $part }: previously verified entries are missing. Check again in a minute. If the problem persists, preserve this browser's data and contact a security expert.
        [silent] { $part }: the servers returned no data for this previously verified shard. Check again in a minute. If the problem persists, preserve this browser's data and contact a security expert.
        [changed] { $part }: earlier entries have been modified. Preserve this browser's data and contact a security expert.
        [other] { $part }: this isn't the audit log that this browser verified before. It may have been restored from a backup. Ask an operator when that happened and what was lost.
       *[broken] { $part }: the server response is invalid. Contact an operator.
    }
proof-anew = Accept as new baseline
proof-unchecked = Verification is unavailable
proof-cannot = Verifying signatures requires HTTPS and an up-to-date browser.
proof-column = Shard
proof-size = Entries
proof-signed = Signatures
proof-made = Last signed
proof-signers = { $signed } of { $voters }
proof-meta = Users and permissions
proof-part = Rooms, shard { $number }
proof-others = To prove integrity to a third party, give them an export. They can verify it on any computer with:

## Collections
collection = Collection
collection-hint = Select an existing collection or enter a new name.
collection-for = Description
collection-made = { $messages ->
        [one] 1 message · created on { $day } by { $who }
       *[other] { $messages } messages · created on { $day } by { $who }
    }
collection-empty = This collection is empty
collection-partly-shown = Only the first { $messages } messages are shown and filtered by tag. An export includes all messages.
collections-text = Collections group relevant messages with notes and tags. Everyone working on this case can see them.
no-collections = No collections yet
no-collections-text = Add messages from a conversation or from search results.
all-collections = All collections
new-collection = New collection
collect-one = Add to collection
collect-some = { $messages ->
        [one] Add 1 message to collection
       *[other] Add { $messages } messages to collection
    }
collect-now = Add
collect-note = Note
collect-tags = Tags
collect-tags-hint = price, delivery
collected = Added to “{ $collection }”.
collected-by = Added by { $who } on { $day }
collected-gone = This message is outside your scope or has been erased.
change-note = Edit note
take-out = Remove from collection
user-export = Export a user's messages
user-export-text = The export contains only what your approved scope in this case covers:
user-export-no-direct = Your scope does not allow exporting direct messages. If it covers any from this user, the download is refused. Ask a records officer for a scope with “Allow exporting direct messages”.
user-export-no-scope = You have no approved scope for reading messages in this case. Ask a records officer to grant you access to the user and the period. A second records officer or operator must approve it.
user-export-cases = View cases
user-export-user = User
user-export-no-user = Select a user.
user-export-first = First day
user-export-last = Last day
user-export-days = Both days are included, in your time zone ({ $zone }). Leave a day empty for no limit.
user-export-files = Include attachments
user-export-period = { $ends ->
        [first-last] { $first } to { $last }
        [first-open] from { $first }
        [open-last] until { $last }
       *[open-open] all dates
    }
user-export-part = part { $part } of { $parts }
user-export-note = Written by { $name }, { $period } ({ $zone }), as far as the auditor's scope covered it.
user-export-note-incomplete = Incomplete: the export that created this collection has not finished.
user-export-step = { $step ->
        [listing] Entries found so far: { $found }.
        [collecting] Entries added to collections: { $collected } of { $found }.
        [downloading] Entries found: { $found }. Archives downloaded: { $saved } of { $parts }.
        [empty] Nothing from this user in this period was found within your scope. Check the user and the dates. If your scope does not cover them, ask a records officer for a wider one.
       *[done] Export complete. Entries found within your scope: { $found }. They include messages, drafts, reactions, room names and topics.
    }
user-export-stopped = The export has stopped before the end.
user-export-size = { $entries ->
        [one] 1 entry
       *[other] { $entries } entries
    }
user-export-options = Each archive is also saved as a collection. Open it for other formats, production numbers or masking.
user-export-download = Download
user-export-resume = Resume
user-export-new = New export
user-export-done = Done
hand-over = Export collection
hand-over-text = Download an archive with every version of each message, who had access to it, and proof that nothing was altered.
hand-over-as = Format
hand-over-format = { $format ->
        [html] HTML, for reading and printing
        [eml] E-mail (EML)
       *[rsmf] RSMF, for Relativity and other e-discovery tools
    }
hand-over-with = Include
hand-over-files = Attachments
hand-over-notes = Notes and tags
hand-over-numbers = Production number prefix
hand-over-first = Starting number
hand-over-blacken = Content to mask
hand-over-blacken-text = A CSV file with the columns room, seq, passage, file and ground. Masked exports exclude notes and tags.
hand-over-done = Export downloaded. To verify it on any computer, unzip it and run:
hand-over-left-out = { $files ->
        [one] 1 file was excluded because it is blocked or masked.
       *[other] { $files } files were excluded because they are blocked or masked.
    }
hand-over-elsewhere = Some masked content is still visible elsewhere in the export:
hand-over-command = To export to a folder with no size limit, run this command:
export = Export
exporting = Creating archive

## Reviews
reviews-waiting = Pending
reviews-decided = Completed
no-reviews = No reviews to show
no-reviews-text = Messages within your scope appear here when a content rule holds or flags them, or when they are randomly sampled.
review-reason = { $reason ->
        [REVIEW_REASON_HELD] Held, not yet delivered
        [REVIEW_REASON_FOUND] Flagged by a content rule
       *[other] Random sample
    }
review-kind = { $kind ->
        [renamed] room name change
        [scheduled] scheduled message
        [edit] edit of entry { $seq }
        [room_created] name of a new room
        [topic] room topic
        [reaction] reaction to entry { $seq }
       *[other] { $kind }
    }
review-to = to { $who }
review-files = Attachments: { $names }
review-rules = Rule: { $rules }.
review-gone = The text is unavailable because it was deleted or erased, or its retention period ended.
review-note = Reason for your decision (logged)
review-decide = { $decision ->
        [REVIEW_DECISION_RELEASED] Release
        [REVIEW_DECISION_REJECTED] Reject
       *[other] Reviewed
    }
review-decided = { $decision ->
        [REVIEW_DECISION_RELEASED] Released by { $who }, { $time }.
        [REVIEW_DECISION_REJECTED] Rejected by { $who }, { $time }.
       *[other] Reviewed by { $who }, { $time }.
    }
show-talk = View conversation

## Quarantine
quarantine-text = Quarantined files can't be opened. If a file couldn't be scanned, you can release it to everyone who can see its message.
no-quarantine = No quarantined files
quarantine-state = { $state ->
        [FILE_STATE_INFECTED] Virus detected
       *[other] Couldn't be scanned
    }
release-file = Release file
release-file-text = This file hasn't been scanned for viruses. Everyone who can see the message will be able to open it. Your name and reason are recorded in the audit log.
release-why = Reason

## Imported history
audit-imported-edit = Edited before the import
audit-imported = Recorded { $time } by import { $number }. The author ({ $author } in the export) and the original time are claims.

## Isolation and failover
audit-recovered = Recovered from the office's disks after a failover. Originally sent { $time }.
audit-failover = Messages written in the { $office } office between { $since } and { $until } may be lost.
audit-restored = This room was restored from an earlier copy on { $until }. Messages written after that copy was made may be lost.
