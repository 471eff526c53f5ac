## Everywhere
yes = Yes
no = No
close = Close
cancel = Cancel
back = Back
loading = Loading
part-missing = This part could not be loaded
part-missing-text = Hansard may have a newer version by now, or there is no connection. What you were writing is kept.
reload = Load again
new-release = Hansard has a newer version.
open = Open
create = Create
add = Add
join = Join
more = More
try-again = Try again
nothing-found = Nothing found
offline =
    { $waiting ->
        [0] No connection. Trying again; you can go on writing.
        [one] No connection. One message waits and will be sent.
       *[other] No connection. { $waiting } messages wait and will be sent.
    }

## Rooms
favourites = Favourites
favourite = Favourite: stands first in your list
more-unread = { $own ->
        [0] { $rooms } more unread
       *[other] { $rooms } more unread, { $own } for you
    }
ask-notify = Shall your browser tell you when somebody answers you or writes to you?
ask-notify-yes = Notify me
ask-notify-no = No, thanks
notify-call = 📞 Started a call
new-message = New message
group-talks = Group conversations
notes-to-self = Notes to self
notes-text = Nobody else is here. Your notes are on the company's record, like all other messages.
about-talk = About this conversation
more-talks = { $hidden ->
        [0] Show fewer
       *[other] Show { $hidden } more
    }
unread-rooms = Unread
room-marked = Marked as unread
organise = Organise the sidebar
edit-section = Edit “{ $name }”
sidebar-full = This is more than your account can keep. Remove some favourites or a section.
inbox = Inbox
threads = Threads
drafts-link = Drafts
directory = Directory
files-here = Files shared here
drafts-refused = not sent
archived-rooms = Archived rooms
archived-note = This room is archived. It can still be read and searched.
archived-ask = An owner can bring it back.
unarchive-room = Unarchive
alone = Nobody else is here yet.
invite-people = Invite people
invited = { $name } is in this room now
room-not-kept = This browser has not kept this room. It opens once there is a connection.
rooms = Rooms
direct = Direct messages
jump = Jump to…
search-or-jump = Search or jump to…
add-room = Add a room
browse = Find a room
create-room = New room
write-somebody = Write to somebody
unread = unread
draft = Draft
something-not-sent = A message was not sent
your-rooms = Your rooms
other-rooms = Rooms to join
people = People
pages = More
welcome = Welcome
welcome-text = People talk in rooms, each for a team or a matter, and directly with each other. You are in no room yet: find one, or write to somebody.
welcome-keys = { $jump } jumps to any room or person. { $keys } shows all keys.
cannot-show = This can't be shown
topic = Topic

## In a room
about = About this room
details = { $members ->
        [one] 1 member
       *[other] { $members } members
    }
members = { $members ->
        [one] One member
       *[other] { $members } members
    }
invite = Invite
leave = Leave this room
find-person = Find somebody by name
role = { $role ->
        [ROLE_OWNER] Owner
        [ROLE_GUEST] Guest
       *[other] Member
    }
to-newest = To the newest
new-messages = New
came-new = { $messages } new messages
typing = { $people ->
        [one] { $first } is writing…
        [2] { $first } and { $second } are writing…
       *[other] Several people are writing…
    }
owners-post-note = Only owners post here. You can reply in threads and react.
closed-note = This room is closed. It can be read, and takes nothing more.

## Messages
automatic = automatic answer
bold = Bold
code = Code
ctrl = Ctrl
write-short = Message
write-to = Write to { $room }
send = Send
emoji = Emoji
add-emoji = Add emoji
custom-group = self-made
find-emoji = Find an emoji
react = React
react-with = React with { $emoji }
reactions = Reactions
tools = What you can do with this message
edit = Edit
editing = Editing a message
edited = edited
written-at = written at { $time }
recovered-at = recovered, originally sent { $time }
versions = Edit history
copy-link = Copy link
link-copied = Link copied
delete = Delete
delete-title = Delete this message?
delete-text = Nobody in the room will see it any more. It stays in the company's record.
deleted = This message was deleted.
waiting = Waiting to be sent
not-sent = Not sent. { $why }
held = Somebody looks at this before it is sent. It appears here once they let it through.
held-hide = Hide
confirm-why = Your company's rules ask you to look at this again.
confirm = Send it all the same?
send-all-the-same = Send it
change = Change
discard = Discard
pasted-as-file = That is too long for a message, so it is attached as a file.
too-long = { $over ->
        [one] This is one character too long.
       *[other] This is about { $over } characters too long.
    }
not-kept = Your browser can keep nothing, perhaps because the disk is full. This message is sent once there is a connection: leave this page open until then.

## Files
attach = Attach files
take-picture = Take a picture
choose-files = Choose files
drop-here = Drop files here to attach them
files-in-the-way = A file can't be sent. Remove it first.

## Threads, mentions and pins
thread = Thread
reply = Reply
reply-in-thread = Reply in a thread
in-thread = In a thread
replies = { $replies ->
        [one] One reply
       *[other] { $replies } replies
    }
completions = Suggestions
not-in-room = not in this room
everybody-here = Everybody in this room
pins = Pinned messages
pin = Pin for everybody
unpin = Unpin
no-pins = Nothing is pinned
no-pins-text = What everybody in this room should find again can be pinned, from a message's menu.
show-in-room = Show in its room
older = Older
event-pinned = { $who } pinned a message
event-unpinned = { $who } unpinned a message

## Saved messages
saved-messages = Saved
save-for-later = Save for later
saved-for-later = Saved for later
unsave = Remove from saved
unsaved = Removed from saved
remind-me = Remind me…
reminder = Reminder
reminder-at = Reminder: { $time }
due = due
reminders-due = { $due ->
        [one] A reminder is due. You find it under “Saved”.
       *[other] { $due } reminders are due. You find them under “Saved”.
    }

## Search
search = Search
search-here = Search in this room
search-for = Search messages for “{ $words }”
messages = Messages
found = What was found
more-found = Show more
searched-until = Searched your rooms and conversations until { $time }.
back-to-found = Back to what was found
from-person = From { $name }
span = { $open ->
        [end] Since { $since }
        [begin] Until { $until }
       *[no] { $since } – { $until }
    }
order = Order
direct-talk = Direct message

## What happened
system = Somebody
event-room-created = { $direct ->
        [yes] { $who } began this conversation
       *[no] { $who } created the room { $name }
    }
event-joined = { $who } joined
event-left = { $who } left
event-invited = { $who } added { $whom }
event-removed = { $who } removed { $whom }
event-parted = Your company's rules took { $whom } out of this room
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
event-renamed = { $who } named this room { $name }
event-archived = { $who } archived this room
event-unarchived = { $who } brought this room back from the archive
event-made-private = { $who } made this room private
event-history-shared = { $who } let new members read earlier messages
event-history-unshared = { $who } stopped showing earlier messages to new members
event-posting-restricted = { $who } let only owners post here
event-posting-opened = { $who } let everybody post here again
event-closed = An operator closed this room
event-erased = { $gone ->
        [one] { $who } erased a message on request: { $why }
       *[other] { $who } erased { $gone } messages on request: { $why }
    }
event-file-released = { $who } opened a file that could not be checked for viruses: { $why }
event-expired = Messages were erased, as their time was over
event-gap = { $gap ->
        [GAP_REASON_BEFORE_MEMBERSHIP] You see what was said since you joined
        [GAP_REASON_RETENTION] Older messages are no longer kept
        [GAP_REASON_ERASED] What stood here was erased on request
        [GAP_REASON_LOST] Messages may be missing here after an outage
       *[other] Some messages are no longer here
    }
event-other = { $who }: { $kind }

## People
available = Available
busy = Busy
away = Away
own-menu = { $name }: status and settings
sign-out = Sign out

## Signing in
password-forgotten = Password forgotten? Ask whoever runs Hansard in your company.
sign-in-to = Sign in to { $company }
sign-in = Sign in
continue-with = Continue with { $provider }
continue-as = Continue as { $name }
demo = This is a demo on one machine. Choose who to be:
user-name = Name or e-mail
password = Password
session-ended = Your session has ended. What you wrote is kept.
sign-in-failed = That did not work. Try again.
no-way-in = Nobody can sign in here yet: the operators have to choose a way.
no-network = No connection
no-network-text = Hansard can't be reached. What you wrote is kept in this browser.

## Who may talk to whom
contacts-wait = { $asks ->
        [one] One contact waits for your approval
       *[other] { $asks } contacts wait for your approval
    }
outside = People of another company are in this room.
outsider = External
contacts = Contacts
whom-to-ask-now = Whom to ask
contact-reason = Why
ask-contact = Ask
refused-kept-apart = Your company's rules keep you apart.
refused-contact-needed = Your company's rules ask for an approved contact.
refused-content-refused = Your company's rules don't let this through.
refused-file-barred = Your company's rules don't let this file into this room.

## The notice
record = Records

## Accounts
profile = Profile
profile-name = Name
profile-title = What you do
profile-office = Office
department = Department
email = E-mail
their-time = Their time
local-time = { $time } there
about-person = About { $name }
write = Write
save = Save
saved = Saved
until = { $word } until { $time }
until-day = ends { $day }
end-credential = End
by-passkey = Sign in with a passkey
passkey-there = There is a passkey for you on this device already.
no-passkey = No passkey was used. Try again, or choose another way.
days = { $days } days
copy = Copy
copied = Copied

## People, for operators
act-asked = Asked for. It waits for a second person.
acts-wait = { $acts ->
        [one] One act waits for a second yes
       *[other] { $acts } acts wait for a second yes
    }

## Settings
settings = Settings
look = Look
notifications = Notifications
notify = Tell me of new messages
from = From
to = to

## The cluster
waits = What waits
rules = Rules
cluster = Cluster
