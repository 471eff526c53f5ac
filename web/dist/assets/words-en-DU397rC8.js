var e=`## General
yes = Yes
no = No
close = Close
cancel = Cancel
back = Back
loading = Loading
part-missing = Couldn't load this view
part-missing-text = You may be offline, or Hansard may have been updated. Your drafts are saved.
reload = Reload
new-release = A new version of Hansard is available.
open = Open
create = Create
add = Add
join = Join
more = More
try-again = Try again
nothing-found = No results
offline =
    { $waiting ->
        [0] You're offline. You can keep writing while Hansard reconnects.
        [one] You're offline. 1 message will be sent when you reconnect.
       *[other] You're offline. { $waiting } messages will be sent when you reconnect.
    }

## Rooms
favourites = Favourites
favourite = Add to favourites
muted = Muted
ask-notify = Turn on notifications?
ask-notify-yes = Turn on
ask-notify-no = No, thanks
notify-call = 📞 Started a call
new-message = New message
notes-to-self = Notes to self
only-you = Group DM (only you)
notes-text = This is your own space. Like all messages, your notes are stored in your company's audit log.
about-talk = Conversation details
more-talks = { $hidden ->
        [0] Show fewer
       *[other] Show { $hidden } more
    }
unread-rooms = Unread
room-marked = Marked as unread
organise = Organise sidebar
edit-section = Edit “{ $name }”
sidebar-full = Your sidebar has too many items to save. Remove some favourites or a section.
inbox = Inbox
threads = Threads
drafts-link = Drafts
directory = Directory
files-here = Shared files
drafts-refused = not sent
archived-rooms = Archived rooms
archived-ask = An owner can unarchive it.
unarchive-room = Unarchive
alone = You're the only member so far.
invite-people = Invite people
invited = { $name } was added to this room
room-not-kept = This room isn't available offline. It will open when you reconnect.
rooms = Rooms
direct = Direct messages
jump = Jump to…
search-or-jump = Search or jump to…
add-room = Add a room
browse = Browse rooms
create-room = New room
write-somebody = New direct message
unread = unread
draft = Draft
something-not-sent = A message was not sent
people = People
pages = More
cannot-show = Content unavailable
topic = Topic

## In a room
about = Room details
details = { $members ->
        [one] 1 member
       *[other] { $members } members
    }
members = { $members ->
        [one] 1 member
       *[other] { $members } members
    }
invite = Invite
leave = Leave room
find-person = Find people
role = { $role ->
        [ROLE_OWNER] Owner
        [ROLE_GUEST] Guest
       *[other] Member
    }
to-newest = Jump to latest
new-messages = New
came-new = { $messages } new messages
typing = { $people ->
        [one] { $first } is typing…
        [2] { $first } and { $second } are typing…
       *[other] Several people are typing…
    }
owners-post-note = Only owners can post in this room. You can reply in threads and react.
closed-note = This room is closed and read-only.

## Messages
bot = Bot
automatic = automatic reply
bold = Bold
code = Code
ctrl = Ctrl
write-short = Message
write-to = Message { $room }
send = Send
emoji = Emoji
add-emoji = Add emoji
custom-group = custom group
find-emoji = Search emoji
react = Add reaction
react-with = React with { $emoji }
reactions = Reactions
tools = Message actions
edit = Edit
editing = Editing message
edited = edited
written-at = written at { $time }
recovered-at = recovered, originally sent { $time }
versions = Edit history
delete = Delete
deleted = This message was deleted.
waiting = Waiting to send
not-sent = Not sent. { $why }
held = Pending review. This message will be sent once a reviewer approves it.
held-hide = Hide
confirm-why = Company policy requires you to double-check this content.
confirm = Send anyway?
send-all-the-same = Send anyway
discard = Discard
pasted-as-file = The text is too long for a message, so it was attached as a file.
too-long = { $over ->
        [one] Your message is 1 character too long.
       *[other] Your message is about { $over } characters too long.
    }
not-kept = Your browser couldn't save this message. The disk may be full. Keep this page open until you reconnect and the message is sent.

## Files
attach = Attach files
take-picture = Take a photo
choose-files = Choose files
drop-here = Drop files here to attach them
files-in-the-way = An attachment can't be sent. Remove it and try again.
files-with-it = Attachments
files-going = Sends when the upload finishes.
files-not-yet = Cancel
file-away = Remove { $name }
file-sending = Uploading { $name }
file-sent = { $sent } of { $size }
file-waiting = Waiting for connection
file-state = { $state ->
        [FILE_STATE_INFECTED] Blocked: virus detected. Ask the sender for a clean copy.
        [FILE_STATE_UNSCANNABLE] Blocked: this file couldn't be scanned for viruses. It may be password-protected. A records officer can release it.
       *[FILE_STATE_WAITING] Scanning for viruses…
    }
file-save = Download { $name }
file-play = Play { $name }
file-stop = Stop playing { $name }
save-file = Download
picture-open = View { $name }
files-most = You can attach up to { $most } files per message. Send the rest in another message.
file-too-large = { $name } is too large. The limit is { $most }.

## Threads, mentions and pins
thread = Thread
reply = Reply
reply-in-thread = Reply in thread
in-thread = In a thread
replies = { $replies ->
        [one] 1 reply
       *[other] { $replies } replies
    }
completions = Suggestions
not-in-room = not in this room
everybody-here = Everyone in this room
pins = Pinned messages
show-in-room = View in room
older = Show older
event-pinned = { $who } pinned a message
event-unpinned = { $who } unpinned a message

## Saved messages
saved-messages = Saved
unsave = Remove from saved
unsaved = Removed from saved
remind-me = Remind me…
reminder = Reminder
reminder-at = Reminder: { $time }
due = due
reminders-due = { $due ->
        [one] A reminder is due. Open “Saved” to view it.
       *[other] { $due } reminders are due. Open “Saved” to view them.
    }

## Search
search = Search
search-here = Search in this room
messages = Messages
found = Search results
more-found = Show more
searched-until = Results include messages up to { $time }.
back-to-found = Back to results
from-person = From { $name }
span = { $open ->
        [end] Since { $since }
        [begin] Until { $until }
       *[no] { $since } – { $until }
    }
direct-talk = Direct message

## Room events
system = Someone
event-room-created = { $direct ->
        [yes] { $who } started this conversation
       *[no] { $who } created the room { $name }
    }
event-joined = { $who } joined
event-left = { $who } left
event-invited = { $who } added { $whom }
event-removed = { $who } removed { $whom }
event-parted = { $cause ->
        [owner] { $whom } was removed from this room with its owner
       *[other] { $whom } was removed from this room by company policy
    }
event-role = { $role ->
        [ROLE_OWNER] { $who } made { $whom } an owner
        [ROLE_GUEST] { $who } made { $whom } a guest
       *[other] { $who } made { $whom } a member
    }
event-owner-named = An operator made { $whom } an owner
event-topic = { $named ->
        [no] { $who } removed the topic
       *[yes] { $who } set the topic: { $topic }
    }
event-renamed = { $who } renamed this room to { $name }
event-archived = { $who } archived this room
event-unarchived = { $who } unarchived this room
event-made-private = { $who } made this room private
event-history-shared = { $who } shared the message history with new members
event-history-unshared = { $who } stopped sharing the message history with new members
event-posting-restricted = { $who } restricted posting to owners
event-posting-opened = { $who } allowed everyone to post again
event-closed = An operator closed this room
event-erased = { $gone ->
        [one] { $who } erased a message on request: { $why }
       *[other] { $who } erased { $gone } messages on request: { $why }
    }
event-file-released = { $who } released a file that couldn't be scanned for viruses: { $why }
event-expired = Messages were erased by the retention policy
event-gap = { $gap ->
        [GAP_REASON_BEFORE_MEMBERSHIP] You can't see messages sent before you joined
        [GAP_REASON_RETENTION] Older messages were erased by the retention policy
        [GAP_REASON_ERASED] This content was erased on request
        [GAP_REASON_LOST] Messages may be missing here after an outage
       *[other] Some messages are no longer available
    }
event-other = { $who }: { $kind }

## People
available = Available
busy = Busy
away = Away
own-menu = { $name }: status and settings
set-status = Set a status
sign-out = Sign out

## Signing in
password-forgotten = Forgot your password?
sign-in-to = Sign in to { $company }
sign-in = Sign in
continue-with = Continue with { $provider }
continue-as = Continue as { $name }
demo = This is a local demo. Choose an account:
user-name = User name or e-mail
password = Password
session-ended = Your session has ended. Your drafts and unsent messages are saved.
sign-in-failed = Sign-in failed. Try again.
no-way-in = No sign-in method is set up yet. Contact your IT team.
no-network = No connection
no-network-text = Can't connect to Hansard. Your drafts and unsent messages are saved in this browser.

## Policy
contacts-wait = { $asks ->
        [one] 1 contact request needs your approval
       *[other] { $asks } contact requests need your approval
    }
outside = This room includes people from outside your company.
outsider = External
contacts = Contacts
whom-to-ask-now = Who can help?
contact-reason = Reason
ask-contact = Send request
refused-kept-apart = Company policy doesn't allow you to message this person.
refused-contact-needed = Company policy requires an approved contact request.
refused-person-inactive = This account is deactivated or suspended. Ask your IT team, or the person who invited you.
refused-content-refused = Company policy doesn't allow this content.
refused-file-barred = Company policy doesn't allow this file in this room.
refused-history-unavailable = Older messages are temporarily unavailable.

## Compliance
record = Compliance
handed-to = Handed to { $name }

## Accounts
profile = Profile
profile-name = Name
profile-title = Job title
profile-office = Office
department = Department
email = E-mail
local-time = { $time } local time
about-person = About { $name }
save = Save
saved = Saved
until = { $word } until { $time }
until-day = expires { $day }
end-credential = Revoke
by-passkey = Sign in with a passkey
days = { $days } days
copy = Copy
copied = Copied

## Approval requests
act-asked = Request sent. It needs a second approval.
acts-wait = { $acts ->
        [one] 1 request needs a second approval
       *[other] { $acts } requests need a second approval
    }

## Settings
settings = Settings
look = Appearance
notifications = Notifications
notify = Notify me about new messages
from = From
to = to

## The cluster
waits = Pending tasks
rules = Policy
cluster = Cluster
`;export{e as default};