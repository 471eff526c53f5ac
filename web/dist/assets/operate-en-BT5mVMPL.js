var e=`contact-name = User name of the person you want to message
no-contacts = No contacts
no-contacts-text = If company policy requires approval to message someone, your requests and approved contacts appear here.
contact-room = in { $room }
contact-some-room = in one room
contact-by = Approved by { $name }
contact-ask = { $who } wants to message { $whom }
ask-state = { $state ->
        [ASK_STATE_OPEN] Pending
        [ASK_STATE_ALLOWED] Approved
       *[other] Rejected
    }
operator = Operator
locked-out = Deactivated
change-person = Manage { $name }
make-operator = Grant operator role…
take-operator = Revoke operator role…
officer = Records officer
make-officer = Grant records officer role…
take-officer = Revoke records officer role…
lock-out = Deactivate
offboard = Offboard
offboard-title = Offboard { $name }?
offboarded = { $name } is deactivated, and the offboarding is recorded as an audit event.
offboard-incomplete = This list is incomplete. The deactivation also applies to the other items.
offboard-item = { $kind ->
        [SESSION] Browser session
        [TOKEN] Token
        [SIGN_IN_METHODS] Sign-in methods
        [INVITATION] Invitation
        [PUSH_SUBSCRIPTIONS] Push subscriptions
        [SCHEDULED_MESSAGES] Scheduled messages
        [BOT] Bot
        [GUEST_BOT] Guest's bot
        [DIRECTORY_TOKEN] SCIM token
        [INCOMING_WEBHOOK] Incoming webhook
        [OUTGOING_WEBHOOK] Outgoing webhook
        [OWNED_ROOM] Room without another owner
        [ROLE] Operator or records officer roles
        [INVITED_GUEST] Invited guest
       *[MEMBERSHIPS] Room memberships
    }
offboard-effect = { $kind ->
        [SESSION] Revoked.
        [TOKEN] Revoked.
        [SIGN_IN_METHODS] Refused while the account is deactivated.
        [INVITATION] Revoked.
        [PUSH_SUBSCRIPTIONS] Deleted.
        [SCHEDULED_MESSAGES] Not sent.
        [BOT] Can only post, until it has a new owner and new tokens.
        [GUEST_BOT] Stops working.
        [DIRECTORY_TOKEN] Keeps working. Replace it, and then revoke it.
        [INCOMING_WEBHOOK] Keeps posting until a room owner adopts or revokes it.
        [OUTGOING_WEBHOOK] Receives nothing until a room owner adopts it.
        [OWNED_ROOM] Stays. An operator can name a new owner.
        [ROLE] Prevent the offboarding. Remove them first.
        [INVITED_GUEST] Keeps their access.
       *[MEMBERSHIPS] Give no access. The messages stay.
    }
lock-out-text = { $name } will be signed out everywhere immediately, and can't sign in until an operator reactivates the account.
let-in = Reactivate
people-pending = Invitation pending
people-sponsor = Sponsor: { $name }
bulk-invite = Invite by e-mail
bulk-invite-text = Each address gets an employee's account, and an e-mail with a link to set it up. The digest worker sends the e-mails, so it must be running.
bulk-invite-addresses = E-mail addresses
bulk-invite-example =
    ann@example.com
    Bob Meyer <bob@example.com>
    Carla Ruiz, carla@example.com
bulk-invite-formats = Enter one person on each line. You can also paste names and addresses as two columns from a spreadsheet or a CSV file.
bulk-invite-repeats = { $lines ->
        [one] 1 line repeats an address.
       *[other] { $lines } lines repeat an address.
    } Each address is invited once.
bulk-invite-skipped = Skipped lines
bulk-invite-bad = { $lines ->
        [one] 1 line can't be used, and will be skipped unless you correct it.
       *[other] { $lines } lines can't be used, and will be skipped unless you correct them.
    }
bulk-invite-problem = Line { $number }: { $problem ->
        [several] Put each address on its own line.
        [columns] Use at most two columns, for the name and the address.
        [quotes] A quotation mark is not closed.
       *[address] No valid e-mail address was found.
    }
bulk-invite-send = { $people ->
        [0] Send invitations
        [one] Send 1 invitation
       *[other] Send { $people } invitations
    }
bulk-invite-progress = Processed { $done } of { $all } addresses. Keep this tab open.
bulk-invite-summary = Invited: { $invited }. Already had an account: { $existing }. Not invited: { $unsent }.
bulk-invite-results = Results
bulk-invite-state = { $state ->
        [invited] Invited
        [exists] Already has an account
        [deactivated] Already has an account, which is deactivated
        [failed] Failed: { $fault }
        [stopped] Not sent
       *[waiting] Waiting
    }
bulk-invite-worker = The digest worker sends the e-mails. If they don't arrive, check that it is running and can reach your mail server.
bulk-invite-stop = Stop
bulk-invite-retry-all = Retry all
bulk-invite-edit = Edit remaining lines
bulk-invite-done = Done
invite-person = Invite a user
invite-operator = Requires approval by another operator.
invite-link = Send this link to the new user. It works once and expires in seven days. The user appears in the list after accepting.
make-link = Create link
act-set-operator = { $operator ->
        [yes] { $who } wants to make { $whom } an operator
       *[no] { $who } wants to revoke the operator role from { $whom }
    }
act-set-officer = { $officer ->
        [yes] { $who } wants to make { $whom } a records officer
       *[no] { $who } wants to revoke the records officer role from { $whom }
    }
act-give-scope = { $who } wants to grant an auditor access to messages for a case
act-lift-hold = { $who } wants to lift a legal hold
act-keep-less = { $who } wants to shorten message retention to { $days } days
act-look = View details
act-put-up-book = { $who } wants to activate policy version { $version }
act-reset-password = { $who } wants a password reset link for { $whom }. Anyone with the link can sign in as { $whom } and read their messages
act-end-tokens = { $who } wants to sign { $whom } out everywhere again
act-lock-out = { $who } reports that { $whom } has left the company and wants to deactivate the account
act-change-sign-ins = { $who } wants permission, for one day, to change users' sign-in names. Anyone who signs in with a new name gets access to that user's account
act-other = { $who } made a request that this version of the web client can't display
act-alone = Takes effect automatically: { $time }
act-waits = Waiting for a second approval.
act-yes = Approve
act-no = Reject
act-take-back = Withdraw
health = { $state ->
        [bad] { $problems ->
            [one] 1 issue needs attention
           *[other] { $problems } issues need attention
        }
        [caution] { $warnings ->
            [one] Cluster is running, with 1 warning
           *[other] Cluster is running, with { $warnings } warnings
        }
       *[good] Cluster is healthy
    }
health-warning = Warning: { $text }
health-unknown = Checking the cluster…
well-text = { $nodes ->
        [one] 1 node is reachable
       *[other] { $nodes } nodes are reachable
    }, and all { $shards } shards have a leader.
worry-status = The cluster's status couldn't be loaded, so this information may be out of date. Retrying.
worry-unconfirmed = The meta shard has no reachable leader. This status may be out of date.
worry-away = { $name } is unreachable.
worry-leaderless = Shards without a leader: { $shards }. Rooms on these shards can't accept messages.
worry-behind = Shards with a lagging replica: { $shards }.
worry-clock = The clock on { $name } is off by { $seconds } s.
worry-releases = Nodes are running different versions: { $releases }.
node-state = Status
node = { $state ->
        [NODE_STATE_ACTIVE] Active
        [NODE_STATE_STANDBY] Standby
        [NODE_STATE_DECOMMISSIONING] Decommissioning
        [away] Unreachable
       *[other] Unknown
    }
leads = Leader for
leads-of = { $leaders } of { $voters } shards
release = Version
disk = Disk
disk-free = { $size } free
worry-archive = { $name } can't read archived history: { $why }
worry-disk = { $name } has { $size } of free disk space. Below 0.5 GB, the node stops accepting messages.
feature-level = Feature level
cluster-id = Cluster ID
act-keep-at-least = { $who } wants to change the minimum retention period
act-erase-early = { $who } wants to erase messages before their minimum retention period ends
act-believe-time = { $who } wants to confirm that the node clocks are correct
act-import = { $who } wants to import history from { $source ->
    [slack] Slack
    [mattermost] Mattermost
   *[other] { $source }
  }. An import adds messages in other users' names. It can also change the members and delete the messages of earlier imports.
act-withdraw-import = { $who } wants to withdraw import { $number }. This permanently erases the messages, files, reactions and topics that it added.
withdrawal-effects = Members that it added are removed, except from rooms that it created and that users have posted in. Messages under a legal hold or a minimum retention period are kept for auditors only. If the import is still running, the approval ends it.
import-file = File
import-workspace = Workspace
import-sha256 = SHA-256
import-mapping = Mapping SHA-256
import-matched = Matched users
import-unmatched = Locked accounts
import-rooms = Rooms
import-messages = Messages
import-files = Files
import-first = Oldest message
import-last = Newest message
imported-author = Imported author
act-rescue = { $who } wants to force a failover of the { $site } office to its off-site replicas. The office's nodes can never rejoin, and data stored only there will be lost. { $gone ->
    [yes] The failover starts immediately. Approve only if you know that the office's machines are destroyed or powered off.
   *[no] The failover starts after the office's lease has expired.
  }
act-remove-office = { $who } wants to remove the closed { $site } office.
act-shard-home = { $who } wants to make { $site } the home office of shard { $shard }.
act-shard-spread = { $who } wants to remove the home office of shard { $shard }.
act-shard-add-site = { $who } wants to allow the confined shard { $shard } to be stored in { $site } too.
act-shard-remove-site = { $who } wants to stop storing the confined shard { $shard } in { $site }.
act-shard-unconfine = { $who } wants to allow the confined shard { $shard } to be stored at all sites. This cannot be undone.
act-shard-lost = { $who } wants to declare shard { $shard } lost. If no replica survives, it restarts without its rooms and its audit log. { $unconfine ->
    [yes] If its sites have no node, it may then be stored at any site.
   *[no] Its sites do not change.
  }
act-set-office = { $who } wants to configure the { $site } office. Home shards: { $shards }, each with { $voters } voters in the office. When isolated, the office keeps working for { $alone } h and allows sign-in for { $signIn } h. { $beyond ->
    [yes] Messages are acknowledged once they reach an off-site replica.
   *[no] Messages are acknowledged without waiting for an off-site replica.
  } { $copies ->
    [yes] The office stores replicas of all shards.
   *[no] The office gets no replicas of other shards.
  }

## Pending tasks
waits-not-yours = Only operators and records officers can view this page
nothing-waits = No requests are waiting for your decision.
waits-acts = Approval requests
waits-contacts = Contact requests
waits-files = Files that couldn't be scanned
waits-files-all = Review quarantined files
waits-held = Review queue
waits-held-count = { $messages ->
        [one] 1 message is held for review
       *[other] { $messages } messages are held for review
    }
waits-passed-count = { $messages ->
        [one] 1 delivered message needs review
       *[other] { $messages } delivered messages need review
    }
waits-oldest = Oldest message: { $time }.
waits-reviews = Go to reviews
unreviewed = { $people ->
        [one] 1 user has no reviewer for messages held by the rule “{ $rule }”: { $names }.
       *[other] { $people } users have no reviewer for messages held by the rule “{ $rule }”, including { $names }.
    }
unreviewed-cases = Assign a reviewer
worry-time = Clock jump detected on most nodes. Retention is paused until the time is confirmed.
worry-search = Search is unavailable.
worry-search-behind = The search index is behind. Messages sent after { $time } aren't searchable yet.
refused-no-book = No policy is active yet. Create one under “Policy” first.

## Contacts
contact-nobody = No account has the user name “{ $name }”.
contact-choose = Select user
contact-who = Who does { $who } want to message?
contact-until = Change expiry date
contact-last-day = Valid until

## Bots without an owner
ownerless = Bots without an owner
ownerless-text = Previously owned by { $name }. This bot can still post, but can't read messages. Assigning an owner revokes its tokens.
ownerless-give = Assign owner
ownerless-whose = Select a new owner for { $name }

## Zones
zone = { $zone ->
        [dmz] Customer service
        [outside] Customers and partners
       *[inside] Internal users
    }
zone-text = { $zone ->
        [dmz] Employees who can be covered by separate policy rules.
        [outside] Can see only the people and rooms they have been given access to.
       *[inside] Can find anyone, unless the policy prevents it.
    }
zone-where = Zone
zone-of = Change zone for { $name }
zone-ended-rules = These rules no longer apply to { $name }:
zone-new-rules = These rules now apply to { $name }:
change-zone = Change zone…
guests-at = Sign-in URL
guests-at-text = Enter the URL of a DMZ router. External users can't sign in through other routers.
all-people = All users
only-guests = Customers and partners
no-guests = No customers or partners
guest-ends = { $end ->
        [none] No approved contact
        [open] Has an approved contact with no expiry date
       *[day] Has an approved contact until { $day }
    }

## Storage
storage = Storage cost forecast
storage-measure = Calculate
storage-years = Years
storage-price = Price per GB per month
storage-indexes = Search indexes
storage-backups = Full backups kept
storage-stores = History stores
storage-column = { $column ->
        [stored] Data
        [now] Now
        [year] Growth per year
        [after] { $years ->
                [one] After 1 year
               *[other] After { $years } years
            }
       *[cost] Cumulative cost
    }
storage-part = { $name ->
        [record] Audit log (all replicas)
        [search] Search indexes
        [archive] Archived history (all stores)
        [files] Files
        [backups] Backups (including files)
       *[all] Total
    }
storage-without-files = This forecast excludes files, which often use the most space: { $why }
storage-text = { $days ->
        [0] Based on today's usage.
        [one] Based on usage in the last day.
       *[other] Based on usage in the last { $days } days.
    } The forecast ignores retention and changes in the number of users.
storage-young = It is more reliable with at least a week of data.

## Account expiry
account-until = Until { $day }
change-account-end = Change expiry date…
account-end-of = Account expiry for { $name }
account-last-day = Account valid until
account-last-day-text = The account is deactivated after this date. Leave blank for no expiry.

## Background workers
workers = Background workers
worker = { $kind ->
        [scan] Virus scanner
        [search] Search index
        [backup] Backups
        [files] File storage
       *[other] { $name }
    }
worker-moved = { $kind ->
        [backup] Last backup: { $time }.
       *[other] Up to date.
    }
worker-stands = Stalled since { $time }.
worker-missing = { $kind ->
        [backup] No backup schedule detected. Unless you take backups another way, a disaster could destroy all messages.
        [scan] Not detected. Files can't be opened unless the cluster is configured to allow unscanned files.
       *[other] Not detected.
    }
worry-missing = { $kind ->
        [backup] No backup schedule detected.
        [scan] No virus scanner detected.
       *[other] No search index detected.
    }
worry-worker = { $kind ->
        [scan] The virus scanner has been stalled since { $time }. New files can't be opened.
        [search] The search index { $name } has been stalled since { $time }.
        [backup] The backup schedule { $name } has not backed up new messages since { $time }.
       *[other] The worker { $name } has been stalled since { $time }.
    }

## Isolation and failover
failover-loss = { $since ->
        [unknown] Messages written in the { $office } office between its last contact and the failover may be lost.
       *[other] Messages written in the { $office } office between { $since } and the failover may be lost.
    }
strict-on = Strict mode will be on: the office accepts no messages while it is isolated.
strict-off = Strict mode will be off: the office accepts messages while it is isolated, and they may be lost if it is destroyed.
`;export{e as default};