## Gruppengespräche
new-message-text = Wählen Sie eine Person, oder bis zu { $most } für ein Gruppengespräch.
add-people = Leute hinzufügen
add-to-direct-text = Damit beginnt ein Gruppengespräch. Was Sie zu zweit gesagt haben, bleibt unter Ihnen.
without-person = { $name } entfernen
too-many-peers = In ein Gespräch passen Sie und { $most } andere. Legen Sie für mehr Personen einen Raum an.
begin-talk = Schreiben
left-out-title = Nicht alle ließen sich hinzufügen
left-out-why = { $reason ->
        [KEPT_APART] Die Regeln Ihres Unternehmens trennen diese Person von Ihnen oder von jemand anderem hier.
        [CONTACT_NEEDED] Die Regeln Ihres Unternehmens verlangen einen genehmigten Kontakt mit Ihnen oder jemand anderem hier. Bitten Sie unter „Kontakte“ darum.
       *[other] { $other }
    }
talk-full = Dieses Gespräch ist voll. Mit einem Namen wird es ein Raum für mehr Personen.
name-talk = Einen Namen geben
name-talk-text = Das Gespräch wird ein privater Raum unter Ihrer Leitung, mit denselben Personen und Nachrichten. Wie andere Räume meldet er dann nur Erwähnungen und Antworten. Das lässt sich nicht rückgängig machen.
leave-talk = Gespräch verlassen
leave-notes-text = Diese Notizen verschwinden aus Ihrer Seitenleiste, und Sie können hier nicht mehr schreiben. Im Protokoll der Firma bleiben sie.
leave-talk-text = Die anderen sprechen ohne Sie weiter. Zurück kommen Sie nur, wenn jemand von ihnen Sie einlädt.

## Die Seitenleiste
unread-first = Ungelesenes zuerst
unread-first-text = Räume mit Ungelesenem stehen ganz oben; zuerst das, was an Sie geht.
your-sections = Ihre Abschnitte
your-sections-text = Ordnen Sie Ihre Räume in bis zu { $most } Abschnitte. Nur Sie sehen sie, auf all Ihren Geräten.
new-section = Neuer Abschnitt
section-up = „{ $name }“ nach oben
section-down = „{ $name }“ nach unten
remove-section = Abschnitt entfernen
remove-section-text = Sie bleiben in seinen Räumen.
rooms-chosen = Räume: { $rooms } gewählt
choose-all-rooms = Alle { $rooms } wählen
sidebar-section = Abschnitt in Ihrer Seitenleiste
mute-room = Stummschalten
unmute-room = Nicht mehr stummschalten
mark-all-read = Alle Räume als gelesen markieren
mark-room-read = Als gelesen markieren

## Einen Raum ändern
invite-group = Die Leute von { $name } einladen
group-is-here = Alle sind schon in diesem Raum.
group-invited = Eingeladen: { $done } von { $all }
owners-post = Nur die Leitung schreibt
owners-post-text = Die anderen können weiter in Threads antworten, reagieren und bestätigen.
rename-room = Umbenennen
room-name-taken = Ein anderer Raum heißt schon so. Wählen Sie einen anderen Namen.
rename-room-text = Alle sehen den neuen Namen sofort. Links auf den Raum gelten weiter.
archive-room = Archivieren
archive-room-text = Niemand kann hier mehr schreiben oder beitreten, und der Raum verschwindet bei allen aus der Seitenleiste. Seine Mitglieder können ihn weiter lesen und durchsuchen und finden ihn unter „Archivierte Räume“. Sie können ihn jederzeit zurückholen.
unarchive-room-text = Der Raum steht wieder in der Seitenleiste aller Mitglieder, und sie können wieder darin schreiben.
make-private = Privat machen
make-private-text = Nur seine Mitglieder finden und lesen diesen Raum dann noch; andere brauchen eine Einladung. Wer darin ist, bleibt. Das lässt sich nicht rückgängig machen.
share-history = Verlauf freigeben
share-history-text = Wer von jetzt an hinzukommt, kann lesen, was hier vorher gesagt wurde, samt Dateien und so weit zurück wie Sie. Das bleibt so, auch wenn Sie die Freigabe später beenden. Wer schon Mitglied ist, liest es erst, wenn Sie die Person danach entfernen und wieder hinzufügen.
unshare-history = Freigabe des Verlaufs beenden
unshare-history-text = Wer von jetzt an hinzukommt, liest nur, was danach gesagt wird. Niemand verliert, was heute lesbar ist.
history-is-shared = Wer hinzukommt, liest auch frühere Nachrichten.
history-not-shared = Wer hinzukommt, liest, was von da an gesagt wird.

## Räume
filter-rooms = Nach Name oder Thema filtern
invited-back = Sie sind wieder eingeladen
no-public-rooms = Es gibt noch keine öffentlichen Räume.
room-name = Name
topic-hint = Worum es geht
who-may-join = Wer beitreten darf
public = Alle
public-text = Alle in der Firma finden den Raum und lesen alles darin.
private = Auf Einladung
private-text = Nur Mitglieder kennen ihn.

## In einem Raum
change-role = Ändern, was { $name } darf
make = { $role ->
        [ROLE_OWNER] Leitung geben
        [ROLE_GUEST] Zum Gast machen
       *[other] Zum Mitglied machen
    }
remove = Aus dem Raum entfernen

## Nachrichten
key-rooms = Zum Raum darüber oder darunter
key-unread = Zum nächsten Raum mit Ungelesenem
key-line = Neue Zeile
key-edit = Im leeren Feld: die eigene neueste Nachricht ändern
key-messages = Vom Text zu den Nachrichten; ↑ und ↓ gehen durch sie
key-parts = In einer Nachricht: ihre Links, Dateien, Reaktionen und Antworten
key-complete = Namen und Emoji
go-on-title = Trotzdem weiter?
go-on = Weiter

## Threads, Erwähnungen und Angeheftetes
inbox-reply = hat geantwortet · { $room }
inbox-mention = hat Sie erwähnt · { $room }
inbox-incomplete = Manche Räume sind gerade nicht erreichbar. Was dort gesagt wurde, fehlt hier.
inbox-only-unread = Nur ungelesene
inbox-mark-read = Diese als gelesen markieren
inbox-all-read = Diese haben Sie gelesen.
inbox-messages = Erwähnungen und Antworten
no-mentions = Noch keine Erwähnungen oder Antworten
no-mentions-text = Hier steht, wo jemand Sie mit @ erwähnt, und was dort geantwortet wird, wo Sie gefragt oder mitgeschrieben haben.
notify-of = Benachrichtigen über
notify-choice = { $notify ->
        [ROOM_NOTIFY_ALL] Jede Nachricht
        [ROOM_NOTIFY_NOTHING] Nichts
       *[other] Erwähnungen und Antworten
    }

## Gemerktes
no-saved = Nichts ist gemerkt
no-saved-text = Wählen Sie im Menü einer Nachricht „Merken“ oder „Erinnern …“, dann steht sie hier. Nur Sie sehen diese Liste.
saved-gone = Diese Nachricht ist nicht mehr verfügbar.
saved-unread = Ihre gemerkten Nachrichten ließen sich nicht laden
remind = Erinnern
change-reminder = Erinnerung ändern
clear-reminder = Erinnerung löschen
due-since = Fällig: { $time }
reminder-mail = Sie erhalten auch eine E-Mail an { $email }, wenn Ihr Unternehmen E-Mails versendet.
reminder-no-mail = Sie erhalten keine E-Mail.

## Suche
search-label = Nachrichten durchsuchen
so-many-found = { $hits ->
        [one] Eine Nachricht gefunden.
       *[other] { $hits } Nachrichten gefunden.
    }
nothing-found-text = Versuchen Sie es mit weniger Wörtern, oder entfernen Sie einen Filter. Ein öffentlicher Raum wird durchsucht, sobald Sie ihm beigetreten sind.
searched-behind = Durchsucht ist alles bis { $time }. Neueres fehlt vielleicht noch eine Weile.
search-silent = Die Suche antwortet nicht
search-silent-text = Sie wird so lange neu versucht, bis sie es tut. Ihre Räume gehen inzwischen weiter.
cannot-search = Danach lässt sich nicht suchen
said-by = Von
said-in = In
said-when = Wann
mentions-me = Erwähnt mich
has-file = Mit Datei
in-room = In { $name }
last-days = { $days ->
        [one] Heute
       *[other] Letzte { $days } Tage
    }
take-filter = Diesen Filter entfernen
newest-first = Neueste zuerst
best-first = Beste Treffer zuerst
direct-with = Direktnachricht an { $name }
search-help = Was Sie außer Wörtern schreiben können
search-sign = { $at ->
        [0] genau diese Wörter, eines nach dem anderen
        [1] Wörter, die so beginnen
        [2] gesagt von Ann, oder von Ihnen: from:me
        [3] gesagt in diesem Raum
        [4] ab diesem Tag; auch before: und on:
        [5] was Sie erwähnt
       *[6] Nachrichten mit Dateien
    }

## Anmelden
user-name-to-be = Name oder E-Mail, womit Sie sich anmelden werden

## Wer mit wem sprechen darf
kept-apart = Mit { $name } können Sie nicht sprechen
apart-in-room = { $name } kann nicht in diesen Raum
apart-in-room-why = Sie beide dürfen miteinander sprechen. Aber die Regeln Ihres Unternehmens trennen { $name } von jemandem in diesem Raum oder verlangen zuerst eine Genehmigung.
contact-needed = Um ein Gespräch mit { $name } bitten
whom-to-ask = Wenn Sie es müssen, fragen Sie { $names }.
who-approves = Genehmigen kann es { $names }.
contact-asked = Angefragt. Die Antwort steht hier.

## Der Hinweis
notice-title = Was Sie hier schreiben, wird aufgezeichnet
notice-since = Fassung { $version } vom { $day }
notice-accept = Ich habe das gelesen und bin einverstanden

## Konten
minutes = { $minutes } Minuten
hours = { $hours ->
        [one] Eine Stunde
       *[other] { $hours } Stunden
    }
back-at = Zurück um
absence-note = Eine Zeile für alle, die Ihnen schreiben wollen
absence-note-hint = Vor Ort, am Telefon erreichbar
absence-answer = Automatische Antwort
absence-answer-hint = Geht einmal an alle, die Ihnen direkt schreiben.
credentials = Angemeldet
credential = { $kind ->
        [CREDENTIAL_KIND_BROWSER] Browser
        [CREDENTIAL_KIND_PASSWORD] Passwort
        [CREDENTIAL_KIND_PASSKEY] Passkey
        [CREDENTIAL_KIND_INVITATION] Einladung
       *[other] Token
    }
last-used = zuletzt benutzt: { $day }
sign-out-everywhere = Überall abmelden
change-password = Passwort ändern
password-now = Bisheriges Passwort
password-new = Neues Passwort
add-passkey = Passkey hinzufügen
passkey-instead = Statt des Passworts einen Passkey benutzen
password-instead = Doch ein Passwort wählen
passkey-text = Ein Passkey meldet Sie mit Finger, Gesicht oder PIN an. Er bleibt auf diesem Gerät oder in Ihrer Passwortverwaltung.
passkey-label = Wie Sie ihn nennen
passkey-label-hint = Mein Laptop
passkey-added = Ab jetzt können Sie sich damit anmelden.
new-token = Neues Token
token-label = Wofür es ist
token-life = Wie lange es gilt
token-once = Kopieren Sie das Token jetzt. Es wird nicht aufbewahrt und lässt sich nicht noch einmal zeigen.
bots = Bots
bots-text = Programme, die in Räumen von selbst schreiben. Für Ihre stehen Sie ein.
bot-name = Name eines neuen Bots
create-bot = Anlegen
licences = Lizenzen der Bibliotheken in dieser Seite

## Personen, für die Verwaltung
invitation-over = Diese Einladung gilt nicht
join-company = Zu { $company } kommen
password-hint = Mindestens { $characters } Zeichen.

## Einstellungen
theme = Farben
theme-auto = System
theme-light = Hell
theme-dark = Dunkel
language = Sprache
language-auto = Wie der Browser
notify-text = Unterhaltungen, Anrufe, Erwähnungen, Antworten und Erinnerungen, auf diesem Gerät.
emails-on = E-Mails: Erinnerungen und was in meiner Abwesenheit wartet
notify-refused = Ihr Browser lehnt Benachrichtigungen von hier ab. Erlauben Sie sie zuerst in seinen Einstellungen.
quiet-weekends = Nicht samstags und sonntags
quiet-urgent = Dringende Direktnachrichten durchlassen
quiet-urgent-text = Auch wenn Sie beschäftigt sind. Wer Ihnen direkt schreibt, kann Ihre Ruhezeiten sehen.
quiet-hours = Nicht zu diesen Zeiten

## Isolation und Failover
search-incomplete = Diese Ergebnisse sind unvollständig, weil einige Räume gerade nicht erreichbar sind.

## Räume, Suche und Kontodetails
archived-no-join = Dieser Raum ist archiviert und nimmt niemanden mehr auf.
no-room = Diesen Raum gibt es nicht
no-room-text = Es gibt ihn nicht, oder er steht Ihnen nicht offen.
past-room = Sie sind nicht mehr in diesem Raum. Was Sie gelesen hatten, bleibt hier.
to-rooms = Zu Ihren Räumen
more-people = Mehr anzeigen
italic = Kursiv
keys = Tastatur
version-now = Jetzt
version-earlier = Früher
version-first = Zuerst
in-an-hour = In einer Stunde
this-evening = Heute Abend
tomorrow = Morgen
next-monday = Nächsten Montag
other-time = Oder wählen Sie Datum und Uhrzeit
times-in-zone = Zeitzone: { $zone }.
time-missing = Geben Sie Datum und Uhrzeit an.
time-past = Dieser Zeitpunkt ist vorbei. Wählen Sie einen in der Zukunft.
me = mir
find-room = Raum nach Namen finden
time-zone = Zeitzone
