var e=`## Everywhere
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
more-unread = More unread
ask-notify = Shall your browser tell you of new messages?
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
filter-rooms = Filter by name or topic
invited-back = You are invited to come back
no-public-rooms = There are no public rooms yet.
welcome = Welcome
welcome-text = People talk in rooms, each for a team or a matter, and directly with each other. You are in no room yet: find one, or write to somebody.
welcome-keys = { $jump } jumps to any room or person. { $keys } shows all keys.
no-room = No such room
no-room-text = It does not exist, or it is not open to you.
past-room = You are not in this room any more. What you had read stays here.
to-rooms = To your rooms
cannot-show = This can't be shown

room-name = Name
topic = Topic
topic-hint = What it is about
who-may-join = Who may join
public = Everybody
public-text = Anybody in the company can find it and read all of it.
private = By invitation
private-text = Only members know of it. They see what is said from then on.

## In a room
about = About this room
details = { $members ->
        [one] One member
       *[other] { $members } members
    }
members = { $members ->
        [one] One member
       *[other] { $members } members
    }
invite = Invite
leave = Leave this room
find-person = Find somebody by name
more-people = Show more
change-role = Change what { $name } may do
role = { $role ->
        [ROLE_OWNER] Owner
        [ROLE_GUEST] Guest
       *[other] Member
    }
make = { $role ->
        [ROLE_OWNER] Make an owner
        [ROLE_GUEST] Make a guest
       *[other] Make a member
    }
remove = Remove from this room
to-newest = To the newest
new-messages = New
came-new = { $messages } new messages
typing = { $people ->
        [one] { $first } is writing…
        [2] { $first } and { $second } are writing…
       *[other] Several people are writing…
    }
closed-note = This room is closed. It can be read, and takes nothing more.

## Messages
reacted = { $others ->
        [0] { $names }
       *[other] { $known ->
            [0] { $others ->
                [one] One person
               *[other] { $others } people
            }
           *[other] { $names } and { $others ->
                [one] one other person
               *[other] { $others } others
            }
        }
    }
automatic = automatic answer
format = Format
bold = Bold
italic = Italic
code = Code
list = List
quote = Quote
keys = Keyboard
ctrl = Ctrl
key-rooms = The room above or below
key-unread = The next room with something unread
key-line = A new line
key-edit = In an empty field: edit your newest message
key-messages = From the text to the messages; ↑ and ↓ walk them
key-parts = Within a message: its links, files, reactions and replies
key-complete = Names and emoji
write-to = Write to { $room }
send = Send
emoji = Emoji
find-emoji = Find an emoji
react = React
react-with = React with { $emoji }
reactions = Reactions
tools = What you can do with this message
edit = Edit
editing = Editing a message
edited = edited
written-at = written at { $time }
versions = Edit history
version-now = Now
version-earlier = Earlier
version-first = First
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
go-on-title = Go on all the same?
go-on = Go on
send-all-the-same = Send it
change = Change
discard = Discard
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
mentions = Mentions
no-mentions = Nobody has mentioned you yet
no-mentions-text = What somebody says to @you in a room is listed here.
completions = Suggestions
everybody-here = Everybody in this room
pins = Pinned messages
pin = Pin for everybody
unpin = Unpin
no-pins = Nothing is pinned
no-pins-text = What everybody in this room should find again can be pinned, from a message's menu.
show-in-room = Show in its room
older = Older
notify-of = Notify me of
notify-choice = { $notify ->
        [ROOM_NOTIFY_ALL] Every message
        [ROOM_NOTIFY_NOTHING] Nothing
       *[other] Mentions
    }
event-pinned = { $who } pinned a message
event-unpinned = { $who } unpinned a message

## Saved messages
saved-messages = Saved
save-for-later = Save for later
saved-for-later = Saved for later
unsave = Remove from saved
unsaved = Removed from saved
no-saved = Nothing is saved
no-saved-text = Choose “Save for later” or “Remind me…” in a message's menu, and it is listed here. Only you see this list.
saved-gone = This message is no longer available.
saved-unread = Your saved messages could not be loaded
remind = Remind me
remind-me = Remind me…
reminder = Reminder
reminder-at = Reminder: { $time }
change-reminder = Change reminder
clear-reminder = Clear reminder
due = due
due-since = Due: { $time }
reminders-due = { $due ->
        [one] A reminder is due. You find it under “Saved”.
       *[other] { $due } reminders are due. You find them under “Saved”.
    }
in-an-hour = In 1 hour
this-evening = This evening
tomorrow = Tomorrow
next-monday = Next Monday
other-time = Or choose a date and time
times-in-zone = Time zone: { $zone }.
reminder-mail = An e-mail goes to { $email } too, if your company sends e-mails.
reminder-no-mail = No e-mail will come.
time-missing = Enter a date and a time.
time-past = That time has passed. Choose one in the future.

## Search
search = Search
search-label = Search messages
search-here = Search in this room
search-for = Search messages for “{ $words }”
messages = Messages
found = What was found
so-many-found = { $hits ->
        [one] One message found.
       *[other] { $hits } messages found.
    }
more-found = Show more
nothing-found-text = Try fewer words, or remove a filter.
searched-until = Searched all that was said until { $time }.
searched-behind = Searched until { $time }. What is newer may be missing for a while.
search-silent = Search does not answer
search-silent-text = It is tried again until it does. Your rooms work all the while.
cannot-search = This can't be searched for
back-to-found = Back to what was found
said-by = From
said-in = In
said-when = When
mentions-me = Mentions me
me = me
from-person = From { $name }
in-room = In { $name }
span = { $open ->
        [end] Since { $since }
        [begin] Until { $until }
       *[no] { $since } – { $until }
    }
last-days = { $days ->
        [one] Today
       *[other] Last { $days } days
    }
take-filter = Remove this filter
find-room = Find a room by name
order = Order
newest-first = Newest first
best-first = Best match first
direct-talk = Direct message
direct-with = Direct message to { $name }
search-help = What you can type besides words
search-sign = { $at ->
        [0] these words, one after the other
        [1] words that begin so
        [2] said by Ann, or by yourself: from:me
        [3] said in this room
        [4] from this day on; also before: and on:
       *[5] what mentions you
    }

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
user-name-to-be = Name or e-mail that you will sign in with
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
kept-apart = You can't talk to { $name }
apart-in-room = { $name } can't be in this room
apart-in-room-why = You two may talk. But your company's rules keep { $name } apart from somebody who is in this room, or ask for an approval first.
contact-needed = Ask to talk to { $name }
whom-to-ask = If you need to, ask { $names }.
whom-to-ask-now = Whom to ask
who-approves = { $names } can approve it.
contact-reason = Why
ask-contact = Ask
contact-asked = Asked for. You hear of it here.
refused-kept-apart = Your company's rules keep you apart.
refused-contact-needed = Your company's rules ask for an approved contact.
refused-content-refused = Your company's rules don't let this through.
refused-file-barred = Your company's rules don't let this file into this room.

## The notice
notice-title = What you write here is recorded
notice-since = Version { $version }, of { $day }
notice-accept = I have read this, and agree
record = Records

## Accounts
minutes = { $minutes } minutes
hours = { $hours ->
        [one] One hour
       *[other] { $hours } hours
    }
profile = Profile
profile-name = Name
profile-title = What you do
profile-office = Office
department = Department
email = E-mail
time-zone = Time zone
their-time = Their time
local-time = { $time } there
about-person = About { $name }
write = Write
save = Save
saved = Saved
until = { $word } until { $time }
back-at = Back at
absence-note = A line for whoever is about to write
absence-note-hint = On site, reach me by phone
absence-answer = Automatic answer
absence-answer-hint = Sent once to whoever writes to you directly.
credentials = Signed in
credential = { $kind ->
        [CREDENTIAL_KIND_BROWSER] Browser
        [CREDENTIAL_KIND_PASSWORD] Password
        [CREDENTIAL_KIND_PASSKEY] Passkey
        [CREDENTIAL_KIND_INVITATION] Invitation
       *[other] Token
    }
last-used = last used { $day }
until-day = ends { $day }
end-credential = End
sign-out-everywhere = Sign out everywhere
change-password = Change password
password-now = Password until now
password-new = New password
add-passkey = Add a passkey
by-passkey = Sign in with a passkey
passkey-instead = Use a passkey instead of a password
password-instead = Choose a password instead
passkey-text = A passkey signs you in by your finger, your face or a PIN. It stays on this device, or in your password manager.
passkey-label = What you call it
passkey-label-hint = My laptop
passkey-added = From now on you can sign in with it.
passkey-there = There is a passkey for you on this device already.
no-passkey = No passkey was used. Try again, or choose another way.
new-token = New token
token-label = What it is for
token-life = How long it lasts
token-once = Copy the token now. It is not kept, and can't be shown again.
days = { $days } days
copy = Copy
copied = Copied
bots = Bots
bots-text = Programs that talk in rooms by themselves. You answer for yours.
bot-name = Name of a new bot
create-bot = Create
licences = Licences of the libraries in this page

## People, for operators
act-asked = Asked for. It waits for a second person.
acts-wait = { $acts ->
        [one] One act waits for a second yes
       *[other] { $acts } acts wait for a second yes
    }
invitation-over = This invitation can't be used
join-company = Join { $company }
password-hint = At least { $characters } characters.

## Settings
settings = Settings
look = Look
theme = Theme
theme-auto = System
theme-light = Light
theme-dark = Dark
language = Language
language-auto = Like the browser
notifications = Notifications
notify = Tell me of new messages
notify-text = By your browser, while Hansard is open in some tab.
emails-on = E-mails: reminders, and what waits while I am away
notify-refused = Your browser refuses notifications from here. Allow them in its settings first.
quiet-hours = Not at these times
from = From
to = to

## The cluster
waits = What waits
rules = Rules
cluster = Cluster
`;export{e as default};