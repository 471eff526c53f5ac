var e=`contact-name = Whom you want to talk to: the name by which they sign in
no-contacts = No contacts
no-contacts-text = Where your company's rules ask for an approved contact, it is here.
contact-room = in { $room }
contact-some-room = in one room
contact-by = Approved by { $name }
contact-ask = { $who } asks to talk to { $whom }
ask-state = { $state ->
        [ASK_STATE_OPEN] Waits for an answer
        [ASK_STATE_ALLOWED] Approved
       *[other] Refused
    }
bot = Bot
operator = Operator
locked-out = Locked out
change-person = Change { $name }
make-operator = Make an operator…
take-operator = Take the operator's role…
officer = Records officer
make-officer = Make a records officer…
take-officer = Take the records officer's role…
lock-out = Lock out
lock-out-text = All sessions of { $name } end at once, and nothing lets them in until an operator does.
let-in = Let in again
invite-person = Invite somebody
invite-operator = Another operator has to agree.
invite-link = Send this link to them. It works once, within seven days. They stand among the people once they have used it.
make-link = Make a link
act-set-operator = { $operator ->
        [yes] { $who } wants to make { $whom } an operator
       *[no] { $who } wants to take the operator's role from { $whom }
    }
act-set-officer = { $officer ->
        [yes] { $who } wants to make { $whom } a records officer
       *[no] { $who } wants to take the records officer's role from { $whom }
    }
act-give-scope = { $who } wants somebody to read messages for a case
act-lift-hold = { $who } wants to lift a hold
act-keep-less = { $who } wants messages to be kept for { $days } days only
act-look = Show it
act-put-up-book = { $who } wants new rules on who may talk to whom: version { $version }
act-reset-password = { $who } wants a link by which { $whom } chooses another password. Whoever opens it reads what { $whom } reads
act-end-tokens = { $who } wants to sign { $whom } out everywhere, again
act-lock-out = { $who } says that { $whom } has left the company, and wants to lock them out
act-change-sign-ins = { $who } wants to change for a day by what names people sign in; whoever has the new name comes in as that person
act-other = { $who } wants something that this page does not know yet
act-alone = It takes effect by itself: { $time }
act-waits = It waits for another operator's yes.
act-yes = Agree
act-no = Refuse
act-take-back = Take back
all-well = All is well
well-text = { $nodes ->
        [one] The one node answers
       *[other] { $nodes } nodes answer
    }, and all { $shards } shards have a leader.
worries = { $worries ->
        [one] One thing needs a look
       *[other] { $worries } things need a look
    }
worry-unconfirmed = No leader of the cluster's own shard answers. This may be an earlier state.
worry-away = { $name } does not answer.
worry-leaderless = Without a leader: { $shards }. Their rooms take no messages now.
worry-behind = A replica lags: { $shards }.
worry-clock = The clock of { $name } is off by { $seconds } s.
worry-releases = Nodes run different releases: { $releases }.
node-state = State
node = { $state ->
        [NODE_STATE_ACTIVE] Active
        [NODE_STATE_STANDBY] Standby
        [NODE_STATE_DECOMMISSIONING] Moving its data away
        [away] Does not answer
       *[other] Unknown
    }
leads = Leads
leads-of = { $leaders } of { $voters } shards
release = Release
disk = Disk
disk-free = { $size } free
worry-disk = The disk of { $name } has { $size } left. Below half a gigabyte it takes no more messages.
feature-level = Feature level
cluster-id = Cluster
act-keep-at-least = { $who } wants to change for how long messages must be kept
act-erase-early = { $who } wants to erase messages that must still be kept
act-believe-time = { $who } says that the clocks are right
act-rescue = { $who } wants to give up the office { $site } for good, and to go on from the copies outside. What only that office has is lost. { $gone ->
    [yes] Say yes only if you know that its machines are destroyed or switched off: nothing is waited for.
   *[no] That happens once the office can no longer be working alone.
  }
act-set-office = { $who } wants to set the office { $site }. Shards at home: { $shards }, each with { $voters } voters there. Hours that it goes on alone: { $alone }, with sign-in: { $signIn }. { $beyond ->
    [yes] A message counts as sent once it has a copy outside.
   *[no] A message counts as sent without a copy outside.
  } { $copies ->
    [yes] The office has copies of all shards.
   *[no] The office gets no copies of other shards.
  }

## What waits
waits-not-yours = This page is for operators and records officers
nothing-waits = Nothing waits for you.
waits-acts = A second person has to say yes
waits-contacts = People ask for a contact
waits-files = Files that no scanner can look into
waits-files-all = Open them, or leave them closed
waits-held = For reviewers
waits-held-count = { $messages ->
        [one] One message waits until a reviewer lets it through
       *[other] { $messages } messages wait until a reviewer lets them through
    }
waits-passed-count = { $messages ->
        [one] One message has passed, and is still to be looked at
       *[other] { $messages } messages have passed, and are still to be looked at
    }
waits-oldest = The oldest was written on { $time }.
waits-reviews = To the reviews
unreviewed = { $people ->
        [one] Nobody could release what the rule “{ $rule }” holds of one person: { $names }.
       *[other] Nobody could release what the rule “{ $rule }” holds of { $people } people, such as { $names }.
    }
unreviewed-cases = Let somebody review
worry-time = Most clocks have leapt. Until their time is believed, nothing is erased by its age.
worry-search = Search does not answer.
worry-search-behind = Search lags: what was said after { $time } is not found yet.
refused-no-book = There is no rule book yet: write one under “Rules” first.

## Contacts
contact-nobody = Nobody signs in as “{ $name }”.
contact-choose = Choose who is meant
contact-who = Whom does { $who } want to talk to?
contact-until = Change the end
contact-last-day = The last day

## Bots without an owner
ownerless = Bots whose owner has left
ownerless-text = It belonged to { $name }. It goes on posting, and reads nothing.
ownerless-give = Choose an owner
ownerless-whose = Who owns { $name } from now on?

## Where people belong
zone = { $zone ->
        [dmz] Customer service
        [outside] Customers and partners
       *[inside] Own people
    }
zone-text = { $zone ->
        [dmz] Own people, too, of whom rules can speak by themselves.
        [outside] See the people and rooms that were opened to them, and nobody else.
       *[inside] Find everybody whom no rule keeps from them.
    }
zone-where = Belongs to
zone-of = Where { $name } belongs
zone-ended-rules = These rules no longer speak of { $name }:
zone-new-rules = These rules speak of { $name } from now on:
change-zone = Change where they belong…
guests-at = Address at which they sign in
guests-at-text = That of a router of the DMZ: no other one lets them in.
all-people = Everybody
only-guests = Customers and partners
no-guests = There are no customers and partners here
guest-ends = { $end ->
        [none] No approved contact
        [open] May talk to somebody here without an end
       *[day] May talk to somebody here until { $day }
    }

## Storage
storage = What storage will cost
storage-measure = Measure it
storage-years = Years
storage-price = Price of a GB a month
storage-indexes = Search indexes
storage-backups = Full backups kept
storage-column = { $column ->
        [stored] What is stored
        [now] Now
        [year] A year adds
        [after] { $years ->
                [one] After a year
               *[other] After { $years } years
            }
       *[cost] Costs until then
    }
storage-part = { $name ->
        [record] The record, on all disks
        [search] Search indexes
        [files] Files
        [backups] Backups, with a copy of the files
       *[all] All of it
    }
storage-without-files = Files are not in it, and often the largest part: { $why }
storage-text = { $days ->
        [0] If it goes on as today.
        [one] If it goes on as in the last day.
       *[other] If it goes on as in the last { $days } days.
    } Nobody knows how many people there will be, or what retention will erase.
storage-young = A week or more would say it better.

## Accounts that end
account-until = Until { $day }
change-account-end = Change the account's end…
account-end-of = Until when { $name } comes in
account-last-day = The account's last day
account-last-day-text = After it they are locked out. Without one the account does not end.

## What works in the background
workers = In the background
worker = { $kind ->
        [scan] Virus scanner
        [search] Search index
        [backup] Backups
        [files] Store of files
       *[other] { $name }
    }
worker-moved = { $kind ->
        [backup] The newest one: { $time }.
       *[other] It keeps up.
    }
worker-stands = Work has waited for it since: { $time }.
worker-missing = { $kind ->
        [backup] No schedule has reported here. Unless a job of your own takes backups, a disaster would take all that was said.
        [scan] None has reported here. Files wait for one, unless the cluster is set to let them be opened unscanned.
       *[other] None has reported here.
    }
worry-missing = { $kind ->
        [backup] No schedule of backups has reported.
        [scan] No virus scanner has reported.
       *[other] No search index has reported.
    }
worry-worker = { $kind ->
        [scan] The virus scanner does not go on, and new files can't be opened. Since: { $time }.
        [search] The search index { $name } does not go on. Since: { $time }.
        [backup] What was said is in no backup of { $name }. Since: { $time }.
       *[other] The worker { $name } does not go on. Since: { $time }.
    }

## Isolation and failover
failover-loss = { $since ->
        [unknown] Messages written in the { $office } office between its last contact and the failover may be lost.
       *[other] Messages written in the { $office } office between { $since } and the failover may be lost.
    }
strict-on = Strict mode will be on: the office accepts no messages while it is isolated.
strict-off = Strict mode will be off: the office accepts messages while it is isolated, and they may be lost if it is destroyed.
`;export{e as default};