var e=`## Allgemein
yes = Ja
no = Nein
close = Schließen
cancel = Abbrechen
back = Zurück
loading = Wird geladen
part-missing = Ansicht konnte nicht geladen werden
part-missing-text = Möglicherweise sind Sie offline oder Hansard wurde aktualisiert. Ihre Entwürfe sind gespeichert.
reload = Neu laden
new-release = Eine neue Version von Hansard ist verfügbar.
open = Öffnen
create = Erstellen
add = Hinzufügen
join = Beitreten
more = Mehr
try-again = Erneut versuchen
nothing-found = Keine Ergebnisse
offline =
    { $waiting ->
        [0] Sie sind offline. Sie können weiterschreiben, während die Verbindung wiederhergestellt wird.
        [one] Sie sind offline. 1 Nachricht wird gesendet, sobald Sie wieder online sind.
       *[other] Sie sind offline. { $waiting } Nachrichten werden gesendet, sobald Sie wieder online sind.
    }

## Räume
favourites = Favoriten
favourite = Zu Favoriten hinzufügen
muted = Stummgeschaltet
ask-notify = Benachrichtigungen aktivieren?
ask-notify-yes = Aktivieren
ask-notify-no = Nein, danke
notify-call = 📞 Hat einen Anruf gestartet
new-message = Neue Nachricht
notes-to-self = Eigene Notizen
only-you = Gruppenchat (nur Sie)
notes-text = Hier ist Platz für Ihre Notizen. Sie werden wie alle Nachrichten im Audit-Log Ihres Unternehmens gespeichert.
about-talk = Details zur Unterhaltung
more-talks = { $hidden ->
        [0] Weniger anzeigen
       *[other] { $hidden } mehr anzeigen
    }
unread-rooms = Ungelesen
room-marked = Als ungelesen markiert
organise = Seitenleiste anpassen
edit-section = „{ $name }“ bearbeiten
sidebar-full = Ihre Seitenleiste hat zu viele Einträge und kann nicht gespeichert werden. Entfernen Sie Favoriten oder einen Abschnitt.
inbox = Posteingang
threads = Threads
drafts-link = Entwürfe
directory = Verzeichnis
files-here = Geteilte Dateien
drafts-refused = nicht gesendet
archived-rooms = Archivierte Räume
archived-ask = Ein Besitzer kann ihn wiederherstellen.
unarchive-room = Wiederherstellen
alone = Sie sind bisher das einzige Mitglied.
invite-people = Personen einladen
invited = { $name } wurde hinzugefügt
room-not-kept = Dieser Raum ist offline nicht verfügbar. Er wird geöffnet, sobald Sie wieder online sind.
rooms = Räume
direct = Direktnachrichten
jump = Gehe zu …
search-or-jump = Suchen …
add-room = Raum hinzufügen
browse = Räume durchsuchen
create-room = Neuer Raum
write-somebody = Neue Direktnachricht
unread = ungelesen
draft = Entwurf
something-not-sent = Eine Nachricht wurde nicht gesendet
people = Personen
pages = Mehr
cannot-show = Inhalt nicht verfügbar
topic = Thema

## In einem Raum
about = Details zum Raum
details = { $members ->
        [one] 1 Mitglied
       *[other] { $members } Mitglieder
    }
members = { $members ->
        [one] 1 Mitglied
       *[other] { $members } Mitglieder
    }
invite = Einladen
leave = Raum verlassen
find-person = Personen suchen
role = { $role ->
        [ROLE_OWNER] Besitzer
        [ROLE_GUEST] Gast
       *[other] Mitglied
    }
to-newest = Zur neuesten Nachricht
new-messages = Neu
came-new = { $messages } neue Nachrichten
typing = { $people ->
        [one] { $first } schreibt …
        [2] { $first } und { $second } schreiben …
       *[other] Mehrere Personen schreiben …
    }
owners-post-note = Nur Besitzer können hier posten. Sie können in Threads antworten und reagieren.
closed-note = Dieser Raum ist geschlossen und schreibgeschützt.

## Nachrichten
bot = Bot
automatic = automatische Antwort
bold = Fett
code = Code
ctrl = Strg
write-short = Nachricht
write-to = Nachricht an { $room }
send = Senden
emoji = Emoji
add-emoji = Emoji hinzufügen
custom-group = eigene Gruppe
find-emoji = Emoji suchen
react = Reagieren
react-with = Mit { $emoji } reagieren
reactions = Reaktionen
tools = Nachrichtenaktionen
edit = Bearbeiten
editing = Nachricht bearbeiten
edited = bearbeitet
written-at = geschrieben um { $time }
recovered-at = wiederhergestellt, ursprünglich gesendet: { $time }
versions = Bearbeitungsverlauf
delete = Löschen
deleted = Diese Nachricht wurde gelöscht.
waiting = Wird gesendet
not-sent = Nicht gesendet. { $why }
held = Prüfung ausstehend. Diese Nachricht wird gesendet, sobald sie freigegeben ist.
held-hide = Ausblenden
confirm-why = Laut Unternehmensrichtlinie müssen Sie diesen Inhalt noch einmal prüfen.
confirm = Trotzdem senden?
send-all-the-same = Trotzdem senden
discard = Verwerfen
pasted-as-file = Der Text ist zu lang für eine Nachricht und wurde als Datei angehängt.
too-long = { $over ->
        [one] Die Nachricht ist 1 Zeichen zu lang.
       *[other] Die Nachricht ist etwa { $over } Zeichen zu lang.
    }
not-kept = Ihr Browser konnte die Nachricht nicht speichern. Möglicherweise ist der Speicher voll. Lassen Sie die Seite geöffnet, bis Sie wieder online sind und die Nachricht gesendet wurde.

## Dateien
attach = Dateien anhängen
take-picture = Foto aufnehmen
choose-files = Dateien auswählen
drop-here = Dateien hier ablegen, um sie anzuhängen
files-in-the-way = Eine Datei kann nicht gesendet werden. Entfernen Sie sie zuerst.
files-with-it = Anhänge
files-going = Wird nach dem Hochladen gesendet.
files-not-yet = Abbrechen
file-away = { $name } entfernen
file-sending = { $name } wird hochgeladen
file-sent = { $sent } von { $size }
file-waiting = Warten auf Verbindung
file-state = { $state ->
        [FILE_STATE_INFECTED] Blockiert: Virus erkannt. Bitten Sie den Absender um eine virenfreie Kopie.
        [FILE_STATE_UNSCANNABLE] Blockiert: Virenprüfung nicht möglich, etwa wegen eines Passworts. Ein Records Officer kann die Datei freigeben.
       *[FILE_STATE_WAITING] Virenprüfung läuft …
    }
file-save = { $name } herunterladen
file-play = { $name } abspielen
file-stop = Wiedergabe von { $name } beenden
save-file = Herunterladen
picture-open = { $name } anzeigen
files-most = Sie können maximal { $most } Dateien pro Nachricht anhängen. Senden Sie die übrigen separat.
file-too-large = { $name } ist zu groß (maximal { $most }).

## Threads, Erwähnungen und Angeheftetes
thread = Thread
reply = Antworten
reply-in-thread = Im Thread antworten
in-thread = In einem Thread
replies = { $replies ->
        [one] 1 Antwort
       *[other] { $replies } Antworten
    }
completions = Vorschläge
not-in-room = nicht in diesem Raum
everybody-here = Alle in diesem Raum
pins = Angeheftete Nachrichten
show-in-room = Im Raum anzeigen
older = Ältere anzeigen
event-pinned = { $who } hat eine Nachricht angeheftet
event-unpinned = { $who } hat eine angeheftete Nachricht gelöst

## Gespeicherte Nachrichten
saved-messages = Gespeichert
unsave = Aus „Gespeichert“ entfernen
unsaved = Aus „Gespeichert“ entfernt
remind-me = Erinnern …
reminder = Erinnerung
reminder-at = Erinnerung: { $time }
due = fällig
reminders-due = { $due ->
        [one] Eine Erinnerung ist fällig. Sie finden sie unter „Gespeichert“.
       *[other] { $due } Erinnerungen sind fällig. Sie finden sie unter „Gespeichert“.
    }

## Suche
search = Suche
search-here = In diesem Raum suchen
messages = Nachrichten
found = Ergebnisse
more-found = Mehr anzeigen
searched-until = Die Ergebnisse enthalten Nachrichten bis { $time }.
back-to-found = Zurück zu den Ergebnissen
from-person = Von { $name }
span = { $open ->
        [end] Seit { $since }
        [begin] Bis { $until }
       *[no] { $since } – { $until }
    }
direct-talk = Direktnachricht

## Ereignisse
system = Jemand
event-room-created = { $direct ->
        [yes] { $who } hat diese Unterhaltung gestartet
       *[no] { $who } hat den Raum { $name } erstellt
    }
event-joined = { $who } ist beigetreten
event-left = { $who } hat den Raum verlassen
event-invited = { $who } hat { $whom } hinzugefügt
event-removed = { $who } hat { $whom } entfernt
event-parted = { $cause ->
        [owner] { $whom } wurde mit seinem Besitzer aus diesem Raum entfernt
       *[other] { $whom } wurde aufgrund der Unternehmensrichtlinie aus diesem Raum entfernt
    }
event-role = { $role ->
        [ROLE_OWNER] { $who } hat { $whom } zum Besitzer gemacht
        [ROLE_GUEST] { $who } hat { $whom } zum Gast gemacht
       *[other] { $who } hat { $whom } zum Mitglied gemacht
    }
event-owner-named = Ein Operator hat { $whom } zum Besitzer gemacht
event-topic = { $named ->
        [no] { $who } hat das Thema entfernt
       *[yes] { $who } hat das Thema geändert: { $topic }
    }
event-renamed = { $who } hat diesen Raum in { $name } umbenannt
event-archived = { $who } hat diesen Raum archiviert
event-unarchived = { $who } hat diesen Raum wiederhergestellt
event-made-private = { $who } hat diesen Raum auf privat gestellt
event-history-shared = { $who } hat den Verlauf für neue Mitglieder freigegeben
event-history-unshared = { $who } hat den Verlauf für neue Mitglieder ausgeblendet
event-posting-restricted = { $who } hat das Posten auf Besitzer beschränkt
event-posting-opened = { $who } hat das Posten wieder für alle erlaubt
event-closed = Ein Operator hat diesen Raum geschlossen
event-erased = { $gone ->
        [one] { $who } hat eine Nachricht auf Antrag endgültig gelöscht: { $why }
       *[other] { $who } hat { $gone } Nachrichten auf Antrag endgültig gelöscht: { $why }
    }
event-file-released = { $who } hat eine Datei freigegeben, die nicht auf Viren geprüft werden konnte: { $why }
event-expired = Nachrichten wurden nach Ablauf der Aufbewahrungsfrist endgültig gelöscht
event-gap = { $gap ->
        [GAP_REASON_BEFORE_MEMBERSHIP] Sie sehen nur Nachrichten seit Ihrem Beitritt
        [GAP_REASON_RETENTION] Ältere Nachrichten wurden nach Ablauf der Aufbewahrungsfrist endgültig gelöscht
        [GAP_REASON_ERASED] Dieser Inhalt wurde auf Antrag endgültig gelöscht
        [GAP_REASON_LOST] Nach einem Ausfall können hier Nachrichten fehlen
       *[other] Einige Nachrichten sind nicht mehr verfügbar
    }
event-other = { $who }: { $kind }

## Personen
available = Verfügbar
busy = Beschäftigt
away = Abwesend
own-menu = { $name }: Status und Einstellungen
set-status = Status festlegen
sign-out = Abmelden

## Anmelden
password-forgotten = Passwort vergessen?
sign-in-to = Bei { $company } anmelden
sign-in = Anmelden
continue-with = Weiter mit { $provider }
continue-as = Weiter als { $name }
demo = Dies ist eine lokale Demo. Wählen Sie ein Konto:
user-name = Benutzername oder E-Mail
password = Passwort
session-ended = Ihre Sitzung ist beendet. Ihre Entwürfe und nicht gesendeten Nachrichten sind gespeichert.
sign-in-failed = Anmeldung fehlgeschlagen. Versuchen Sie es erneut.
no-way-in = Die Anmeldung ist noch nicht eingerichtet. Wenden Sie sich an Ihre IT.
no-network = Keine Verbindung
no-network-text = Hansard ist nicht erreichbar. Ihre Entwürfe und nicht gesendeten Nachrichten sind in diesem Browser gespeichert.

## Richtlinie
contacts-wait = { $asks ->
        [one] 1 Kontaktanfrage wartet auf Ihre Genehmigung
       *[other] { $asks } Kontaktanfragen warten auf Ihre Genehmigung
    }
outside = In diesem Raum sind externe Personen.
outsider = Extern
contacts = Kontakte
whom-to-ask-now = Wer kann helfen?
contact-reason = Grund
ask-contact = Anfrage senden
refused-kept-apart = Die Unternehmensrichtlinie erlaubt keine Nachrichten an diese Person.
refused-contact-needed = Die Unternehmensrichtlinie erfordert eine genehmigte Kontaktanfrage.

## Compliance
handed-to = Übergeben an { $name }
record = Compliance

## Konten
profile = Profil
profile-name = Name
profile-title = Position
profile-office = Standort
department = Abteilung
email = E-Mail
local-time = { $time } Ortszeit
about-person = Über { $name }
save = Speichern
saved = Gespeichert
until = { $word } bis { $time }
until-day = gültig bis { $day }
end-credential = Widerrufen
by-passkey = Mit einem Passkey anmelden
days = { $days } Tage
copy = Kopieren
copied = Kopiert

## Genehmigungen
act-asked = Der Antrag wartet auf eine zweite Genehmigung.
acts-wait = { $acts ->
        [one] 1 Antrag wartet auf eine zweite Genehmigung
       *[other] { $acts } Anträge warten auf eine zweite Genehmigung
    }

## Einstellungen
settings = Einstellungen
look = Darstellung
notifications = Benachrichtigungen
notify = Bei neuen Nachrichten benachrichtigen
from = Von
to = bis

## Der Cluster
waits = Offene Aufgaben
rules = Richtlinie
cluster = Cluster

## Fehler (die englischen Texte sendet der Server)
refused-room-unknown = Dieser Raum existiert nicht oder Sie haben keinen Zugriff.
refused-not-member = Sie sind nicht in diesem Raum. Treten Sie zuerst bei.
refused-only-owners-post = Nur Besitzer können hier posten. Antworten Sie in einem Thread.
refused-not-allowed = Ihre Rolle in diesem Raum erlaubt das nicht.
refused-room-closed = Der Raum ist geschlossen.
refused-room-archived = Dieser Raum ist archiviert. Ein Besitzer kann ihn wiederherstellen.
refused-nothing-to-change = Keine Änderung erforderlich.
refused-closed-for-good = Dieser Raum ist endgültig geschlossen und schreibgeschützt.
refused-removed = Sie wurden aus diesem Raum entfernt. Ein Besitzer kann Sie wieder einladen.
refused-already-member = Diese Person ist bereits Mitglied.
refused-already-invited = Diese Person hat den Raum verlassen. Sie ist bereits eingeladen und kann wieder beitreten.
refused-target-unknown = Diese Nachricht existiert nicht oder Sie haben keinen Zugriff.
refused-target-redacted = Diese Nachricht wurde gelöscht.
refused-last-owner = Der Raum braucht einen Besitzer. Machen Sie zuerst ein anderes Mitglied zum Besitzer.
refused-too-many-members = Der Raum ist voll.
refused-too-many-reactions = Das Limit für Reaktionen ist erreicht. Wählen Sie eine vorhandene Reaktion.
refused-level-too-low = Diese Funktion ist verfügbar, sobald alle Server aktualisiert sind.
refused-too-many-today = Das Tageslimit für Räume und Einladungen ist erreicht. Versuchen Sie es morgen erneut.
refused-text-too-long = Der Text ist zu lang.
refused-rate-limited = Zu viele Anfragen. Versuchen Sie es später erneut.
refused-person-unknown = Dieses Konto existiert nicht.
refused-person-inactive = Dieses Konto ist deaktiviert oder gesperrt. Fragen Sie die IT oder die Person, die Sie eingeladen hat.
refused-name-taken = Dieser Name ist bereits vergeben.
refused-confirm = Laut Unternehmensrichtlinie müssen Sie diesen Inhalt noch einmal prüfen.
refused-content-refused = Die Unternehmensrichtlinie erlaubt diesen Inhalt nicht.
refused-sending-stopped = Der Spamschutz hat diesen Inhalt blockiert, weil Ihr Konto ihn in kurzer Zeit an viele Personen gesendet hat. Wenn das Absicht war, bitten Sie einen Operator um Freigabe.
refused-sending-slowed = Der Spamschutz hat Ihr Konto eingeschränkt. Sie können nur in wenigen Unterhaltungen schreiben. Bitten Sie einen Operator um Freigabe.
refused-file-barred = Die Unternehmensrichtlinie erlaubt diese Datei in diesem Raum nicht.
refused-history-unavailable = Ältere Nachrichten sind vorübergehend nicht verfügbar.
refused-file-unknown = Diese Datei existiert nicht oder Sie haben keinen Zugriff.
refused-files-off = Der Dateispeicher ist noch nicht eingerichtet. Wenden Sie sich an Ihre IT.
refused-too-many-uploads = Sie haben zu viele nicht gesendete Dateien. Senden oder entfernen Sie zuerst einige.
refused-managed = Diese Angabe kann nur im Verzeichnis Ihres Unternehmens geändert werden.
refused-own-act = Eine andere Person muss Ihren Antrag genehmigen.
refused-act-ended = Dieser Antrag ist bereits abgeschlossen.
refused-wrong-zone = Diese Adresse ist nur für interne Benutzer. Melden Sie sich unter der Adresse an, die Sie erhalten haben.
refused-sign-in-refused = Anmeldung fehlgeschlagen. Prüfen Sie Ihre Angaben oder wählen Sie eine andere Anmeldemethode.
refused-bad-name = Dieser Name ist nicht erlaubt.
`;export{e as default};