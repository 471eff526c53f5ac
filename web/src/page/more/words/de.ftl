## Gruppenchats
new-message-text = Wählen Sie eine Person aus oder bis zu { $most } für einen Gruppenchat.
add-people = Personen hinzufügen
add-to-direct-text = Damit starten Sie einen Gruppenchat. Die neuen Mitglieder sehen Ihre bisherigen Direktnachrichten nicht.
without-person = { $name } entfernen
too-many-peers = Ein Gruppenchat kann bis zu { $most } weitere Personen umfassen. Erstellen Sie für größere Gruppen einen Raum.
begin-talk = Unterhaltung starten
left-out-title = Einige Personen konnten nicht hinzugefügt werden
left-out-why = { $reason ->
        [KEPT_APART] Die Unternehmensrichtlinie erlaubt dieser Person keinen Kontakt mit Ihnen oder einem anderen Mitglied.
        [CONTACT_NEEDED] Laut Unternehmensrichtlinie muss der Kontakt dieser Person mit Ihnen oder einem anderen Mitglied genehmigt werden. Senden Sie unter „Kontakte“ eine Anfrage.
       *[other] { $other }
    }
talk-full = Dieser Gruppenchat ist voll. Wandeln Sie ihn für weitere Personen in einen privaten Raum um.
name-talk = In privaten Raum umwandeln
name-talk-text = Die Unterhaltung wird zu einem privaten Raum mit denselben Mitgliedern und Nachrichten, und Sie werden Besitzer. Wie in anderen Räumen lösen dann nur Erwähnungen und Antworten Benachrichtigungen aus. Dies kann nicht rückgängig gemacht werden.
leave-talk = Unterhaltung verlassen
leave-notes-text = Diese Notizen werden aus Ihrer Seitenleiste entfernt und können nicht mehr ergänzt werden. Sie bleiben im Audit-Log Ihres Unternehmens gespeichert.
leave-talk-text = Die Unterhaltung wird ohne Sie fortgesetzt. Sie können nur wieder beitreten, wenn ein Mitglied Sie einlädt.

## Die Seitenleiste
unread-first = Ungelesenes zuerst
unread-first-text = Ungelesene Unterhaltungen stehen oben, an Sie gerichtete zuerst.
your-sections = Ihre Abschnitte
your-sections-text = Ordnen Sie Ihre Räume in bis zu { $most } Abschnitte. Abschnitte sind nur für Sie sichtbar und gelten auf all Ihren Geräten.
new-section = Neuer Abschnitt
section-up = „{ $name }“ nach oben
section-down = „{ $name }“ nach unten
remove-section = Abschnitt löschen
remove-section-text = Sie verlassen dadurch keine Räume.
rooms-chosen = Räume: { $rooms } ausgewählt
choose-all-rooms = Alle { $rooms } auswählen
sidebar-section = Abschnitt der Seitenleiste
mute-room = Stummschalten
unmute-room = Stummschaltung aufheben
mark-all-read = Alle Räume als gelesen markieren
mark-room-read = Als gelesen markieren

## Einen Raum ändern
invite-group = Mitglieder von { $name } einladen
group-is-here = Alle Mitglieder der Gruppe sind bereits in diesem Raum.
group-invited = Eingeladen: { $done } von { $all }
group-and-others = { $names } und { $others } weitere
group-stop = Anhalten
request-approval = Genehmigung anfragen
room-group = Automatische Mitgliedschaft
room-group-label = Mitglieder folgen
room-group-none = Keiner Gruppe
room-group-everyone = Allen (Standardraum)
room-group-text = { $effect ->
        [everyone] Alle jetzigen und künftigen Mitarbeitenden werden hinzugefügt. Wer den Raum verlässt, wird nicht erneut hinzugefügt.
        [public] Die jetzigen und künftigen Mitglieder der Gruppe werden hinzugefügt. Aus einem öffentlichen Raum wird niemand entfernt.
        [private] Die jetzigen und künftigen Mitglieder der Gruppe werden hinzugefügt. Wer die Gruppe verlässt, wird aus dem Raum entfernt. Andere Mitglieder bleiben.
       *[none] Niemand wird automatisch hinzugefügt oder entfernt. Die jetzigen Mitglieder bleiben.
    }
room-follows-everyone = Alle Mitarbeitenden werden automatisch hinzugefügt.
room-follows-group = Die Mitglieder folgen der Gruppe { $name }.
owners-post = Nur Besitzer können posten
owners-post-text = Andere Mitglieder können weiterhin in Threads antworten, reagieren und Lesebestätigungen abgeben.
rename-room = Umbenennen
room-name-taken = Ein Raum mit diesem Namen existiert bereits. Wählen Sie einen anderen Namen.
rename-room-text = Alle sehen den neuen Namen sofort. Bestehende Links zum Raum funktionieren weiterhin.
archive-room = Archivieren
archive-room-text = Niemand kann mehr posten oder beitreten, und der Raum wird bei allen aus der Seitenleiste entfernt. Mitglieder können ihn unter „Archivierte Räume“ weiterhin lesen und durchsuchen. Sie können ihn jederzeit wiederherstellen.
unarchive-room-text = Der Raum erscheint wieder in der Seitenleiste aller Mitglieder, und sie können wieder posten.
make-private = Auf privat stellen
make-private-text = Nur Mitglieder können diesen Raum dann finden und lesen. Bisherige Mitglieder behalten ihren Zugriff, neue benötigen eine Einladung. Dies kann nicht rückgängig gemacht werden.
share-history = Verlauf freigeben
share-history-text = Neue Mitglieder sehen ab jetzt frühere Nachrichten und Dateien, so weit zurück wie Sie. Dieser Zugriff bleibt bestehen, auch wenn die Freigabe später endet. Bisherige Mitglieder erhalten ihn erst, wenn Sie sie nach der Freigabe entfernen und erneut hinzufügen.
unshare-history = Freigabe des Verlaufs beenden
unshare-history-text = Neue Mitglieder sehen ab jetzt keine früheren Nachrichten mehr. Bisherige Mitglieder behalten ihren Zugriff.
history-is-shared = Neue Mitglieder sehen frühere Nachrichten.
history-not-shared = Neue Mitglieder sehen keine früheren Nachrichten.

## Räume
welcome = Willkommen
welcome-text = Räume ordnen Unterhaltungen nach Team oder Thema. Treten Sie einem Raum bei oder senden Sie eine Direktnachricht.
welcome-keys = Mit { $jump } wechseln Sie zu einem Raum oder einer Person. { $keys } zeigt alle Tastenkürzel.
welcome-guest = Sie sind noch in keinem Raum. Er erscheint hier, sobald Sie hinzugefügt werden. Falls das lange dauert, fragen Sie die Person, die Sie eingeladen hat.
filter-rooms = Nach Name oder Thema filtern
invited-back = Sie wurden erneut eingeladen
no-public-rooms = Es gibt noch keine öffentlichen Räume.
room-name = Name
topic-hint = Worum geht es in diesem Raum?
who-may-join = Sichtbarkeit
public = Öffentlich
public-text = Alle im Unternehmen können den Raum finden und den gesamten Verlauf lesen.
private = Privat
private-text = Nur eingeladene Mitglieder sehen den Raum.

## In einem Raum
change-role = { $name } verwalten
make = { $role ->
        [ROLE_OWNER] Zum Besitzer machen
        [ROLE_GUEST] Zum Gast machen
       *[other] Zum Mitglied machen
    }
remove = Aus dem Raum entfernen

## Nachrichten
key-rooms = Vorheriger oder nächster Raum
key-unread = Vorheriger oder nächster ungelesener Raum
key-line = Neue Zeile
key-edit = Letzte eigene Nachricht bearbeiten (bei leerem Eingabefeld)
key-messages = Zur Nachrichtenliste wechseln, dann mit ↑ und ↓ navigieren
key-parts = Zwischen Links, Dateien, Reaktionen und Antworten einer Nachricht wechseln
key-complete = Person erwähnen oder Emoji einfügen
go-on-title = Trotzdem fortfahren?
go-on = Fortfahren

## Threads, Erwähnungen und Angeheftetes
inbox-reply = hat geantwortet · { $room }
inbox-mention = hat Sie erwähnt · { $room }
inbox-incomplete = Einige Räume sind gerade nicht erreichbar. Nachrichten aus diesen Räumen werden nicht angezeigt.
inbox-only-unread = Nur ungelesene
inbox-mark-read = Diese als gelesen markieren
inbox-all-read = Keine ungelesenen Nachrichten in dieser Liste.
inbox-messages = Erwähnungen und Antworten
no-mentions = Noch keine Erwähnungen oder Antworten
no-mentions-text = Hier erscheinen Ihre @Erwähnungen sowie Antworten in Threads, die Sie gestartet oder in denen Sie geantwortet haben.
notify-of = Benachrichtigungen für
notify-choice = { $notify ->
        [ROOM_NOTIFY_ALL] Alle Nachrichten
        [ROOM_NOTIFY_NOTHING] Nichts
       *[other] Erwähnungen und Antworten
    }

## Gespeicherte Nachrichten
no-saved = Keine gespeicherten Nachrichten
no-saved-text = Wählen Sie im Menü einer Nachricht „Für später speichern“ oder „Erinnern …“. Nur Sie sehen diese Liste.
saved-gone = Diese Nachricht ist nicht mehr verfügbar.
saved-unread = Gespeicherte Nachrichten konnten nicht geladen werden
remind = Erinnern
change-reminder = Erinnerung ändern
clear-reminder = Erinnerung löschen
due-since = Fällig: { $time }
reminder-mail = Sie erhalten auch eine E-Mail an { $email }, sofern Ihr Unternehmen E-Mail-Benachrichtigungen eingerichtet hat.
reminder-no-mail = Sie erhalten keine E-Mail.

## Suche
search-label = Nachrichten durchsuchen
so-many-found = { $hits ->
        [one] 1 Nachricht gefunden.
       *[other] { $hits } Nachrichten gefunden.
    }
nothing-found-text = Verwenden Sie weniger Suchbegriffe oder entfernen Sie einen Filter. Öffentliche Räume werden erst nach Ihrem Beitritt durchsucht.
searched-behind = Die Ergebnisse enthalten Nachrichten bis { $time }. Neuere erscheinen möglicherweise verzögert.
search-silent = Die Suche ist nicht verfügbar
search-silent-text = Ihre Suche wird automatisch wiederholt. Sie können weiterhin Nachrichten senden und empfangen.
cannot-search = Suche nicht möglich
said-by = Von
said-in = In
said-when = Datum
mentions-me = Erwähnt mich
has-file = Mit Datei
in-room = In { $name }
last-days = { $days ->
        [one] Heute
       *[other] Letzte { $days } Tage
    }
take-filter = Filter entfernen
newest-first = Neueste zuerst
best-first = Relevanteste zuerst
direct-with = Direktnachricht an { $name }
search-help = Suchtipps
search-sign = { $at ->
        [0] genau diese Wortfolge
        [1] Wörter mit diesem Anfang
        [2] Nachrichten von Ann; eigene mit from:me
        [3] Nachrichten in diesem Raum
        [4] Nachrichten ab diesem Datum; auch before: und on: sind möglich
        [5] Nachrichten, in denen Sie erwähnt werden
       *[6] Nachrichten mit Dateien
    }

## Anmelden
user-name-to-be = Benutzername oder E-Mail für die Anmeldung

## Richtlinie
kept-apart = Sie können { $name } keine Nachrichten senden
apart-in-room = { $name } kann diesem Raum nicht hinzugefügt werden
apart-in-room-why = Sie können einander direkt schreiben. Der Kontakt zwischen { $name } und einem anderen Mitglied ist laut Unternehmensrichtlinie jedoch untersagt oder genehmigungspflichtig.
contact-needed = Kontakt mit { $name } anfragen
whom-to-ask = Wenden Sie sich bei Bedarf an { $names }.
who-approves = Zuständig für die Genehmigung: { $names }.
contact-asked = Anfrage gesendet. Den Status finden Sie unter „Kontakte“.

## Der Hinweis
notice-title = Ihre Nachrichten werden aufgezeichnet
notice-since = Version { $version } vom { $day }
notice-accept = Ich habe den Hinweis gelesen und stimme zu

## Konten
minutes = { $minutes } Minuten
hours = { $hours ->
        [one] 1 Stunde
       *[other] { $hours } Stunden
    }
back-at = Zurück um
absence-note = Abwesenheitshinweis
absence-note-hint = Im Außendienst, telefonisch erreichbar
absence-answer = Automatische Antwort
absence-answer-hint = Wird einmal an jede Person gesendet, die Ihnen eine Direktnachricht schreibt.
credentials = Anmeldung und Sicherheit
credential = { $kind ->
        [CREDENTIAL_KIND_BROWSER] Browser
        [CREDENTIAL_KIND_PASSWORD] Passwort
        [CREDENTIAL_KIND_PASSKEY] Passkey
        [CREDENTIAL_KIND_TOTP] Authenticator-App
        [CREDENTIAL_KIND_INVITATION] Einladung
       *[other] Token
    }
add-second-factor = Authenticator-App einrichten
last-used = zuletzt verwendet: { $day }
sign-out-everywhere = Überall abmelden
change-password = Passwort ändern
password-now = Aktuelles Passwort
password-new = Neues Passwort
add-passkey = Passkey hinzufügen
passkey-instead = Passkey statt Passwort verwenden
password-instead = Stattdessen ein Passwort verwenden
passkey-text = Mit einem Passkey melden Sie sich per Fingerabdruck, Gesichtserkennung oder PIN an. Er wird auf diesem Gerät oder in Ihrem Passwortmanager gespeichert.
passkey-label = Name des Passkeys
passkey-label-hint = Mein Laptop
passkey-added = Passkey hinzugefügt. Sie können sich jetzt damit anmelden.
new-token = Neues Token
token-label = Beschreibung
token-full = Vollzugriff
token-full-hint = Gewährt alle Rechte Ihres Kontos, nicht nur den Chat. Für die Verwaltung über die Befehlszeile erforderlich.
token-life = Gültigkeitsdauer
token-once = Kopieren Sie das Token jetzt. Es kann später nicht mehr angezeigt werden.
bots = Bots
bots-text = Bots sind Programme, die automatisch in Räumen posten. Sie sind für Ihre Bots verantwortlich.
bot-name = Name des neuen Bots
create-bot = Erstellen
licences = Open-Source-Lizenzen

## Einladungen
invitation-over = Diese Einladung kann nicht verwendet werden
invitation-over-text = Dieser Link ist abgelaufen oder wurde bereits verwendet. Wenn Sie ein Konto haben, melden Sie sich an. Bitten Sie andernfalls die Person, die Sie eingeladen hat, um einen neuen Link.
join-bad-name = Dieser Benutzername ist nicht erlaubt. Verwenden Sie die E-Mail-Adresse, an die Ihre Einladung ging.
refused-bad-password = Dieses Passwort ist nicht erlaubt. Wählen Sie ein längeres, das schwer zu erraten ist.
join-company = { $company } beitreten
password-hint = Mindestens { $characters } Zeichen.
invited-by = { $name } hat Sie eingeladen.

## Password resets
reset-title = Passwort zurücksetzen
reset-text = Gäste können einen Link per E-Mail anfordern. Mitarbeitende wenden sich an ihre IT.
reset-send = Link senden
reset-failed = Der Link konnte nicht angefordert werden. Versuchen Sie es erneut oder wenden Sie sich an die Person, die Sie eingeladen hat.
reset-requested = Falls ein Gastkonto diesen Benutzernamen hat, ist ein Link an dessen E-Mail-Adresse unterwegs.
reset-no-email = Falls in einigen Minuten keine E-Mail ankommt, prüfen Sie den Spam-Ordner und den Benutzernamen. Wenden Sie sich dann an die Person, die Sie eingeladen hat, oder an Ihre IT.
back-to-sign-in = Zurück zur Anmeldung
reset-choose = Neues Passwort wählen
reset-save = Speichern und anmelden

## Einstellungen
theme = Design
theme-auto = System
theme-light = Hell
theme-dark = Dunkel
language = Sprache
language-auto = Browsersprache
notify-text = Direktnachrichten, Anrufe, Erwähnungen, Antworten und Erinnerungen auf diesem Gerät.
emails-on = E-Mails zu Erinnerungen und verpassten Nachrichten senden
notify-refused = Ihr Browser blockiert Benachrichtigungen dieser Website. Erlauben Sie sie in den Browsereinstellungen.
quiet-weekends = Benachrichtigungen samstags und sonntags pausieren
quiet-urgent = Dringende Direktnachrichten zulassen
quiet-urgent-text = Gilt auch beim Status „Beschäftigt“. Personen, die Ihnen direkt schreiben, können Ihre Ruhezeiten sehen.
quiet-hours = Ruhezeiten

## Isolation und Failover
search-incomplete = Diese Ergebnisse sind unvollständig, weil einige Räume oder ältere Nachrichten gerade nicht verfügbar sind.

## Räume, Suche und Kontodetails
open-archive = Dieser Raum ist archiviert. Sie können ihm beitreten, um seinen importierten Verlauf zu lesen und zu durchsuchen.
join-to-read = Beitreten und lesen
order = Sortierung
archived-no-join = Dieser Raum ist archiviert. Sie können ihm nicht beitreten.
no-room = Raum nicht gefunden
no-room-text = Dieser Raum existiert nicht oder Sie haben keinen Zugriff.
past-room = Sie sind nicht mehr Mitglied dieses Raums. Die bisherigen Nachrichten können Sie weiterhin lesen.
to-rooms = Zurück zu Ihren Räumen
more-people = Mehr anzeigen
italic = Kursiv
keys = Tastenkürzel
version-now = Aktuell
version-earlier = Früher
version-first = Original
in-an-hour = In einer Stunde
this-evening = Heute Abend
tomorrow = Morgen
next-monday = Nächsten Montag
other-time = Oder wählen Sie Datum und Uhrzeit
times-in-zone = Zeitzone: { $zone }.
time-missing = Geben Sie Datum und Uhrzeit an.
time-past = Wählen Sie einen Zeitpunkt in der Zukunft.
me = mir
find-room = Raum nach Namen suchen
time-zone = Zeitzone

## Webhooks
webhooks = Webhooks

## Pinned messages
unpin = Lösen
no-pins = Keine angehefteten Nachrichten
no-pins-text = Wählen Sie „Für alle anheften“ im Menü einer wichtigen Nachricht.

## A user's card
their-time = Ortszeit
write = Nachricht
invitation-pending = Eingeladen, aber noch nicht beigetreten
profile-organisation = Organisation
profile-sponsor = Betreut von
member-ended = Zugang beendet · { $name }
