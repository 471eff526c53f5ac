## Überall
yes = Ja
no = Nein
close = Schließen
cancel = Abbrechen
back = Zurück
loading = Lädt
part-missing = Dieser Teil ließ sich nicht laden
part-missing-text = Vielleicht gibt es inzwischen eine neuere Version von Hansard, oder keine Verbindung. Was Sie gerade schreiben, bleibt erhalten.
reload = Neu laden
new-release = Es gibt eine neuere Version von Hansard.
open = Öffnen
create = Anlegen
add = Hinzufügen
join = Beitreten
more = Mehr
try-again = Noch einmal
nothing-found = Nichts gefunden
offline =
    { $waiting ->
        [0] Keine Verbindung. Wir versuchen es weiter; Sie können weiterschreiben.
        [one] Keine Verbindung. Eine Nachricht wartet und wird noch gesendet.
       *[other] Keine Verbindung. { $waiting } Nachrichten warten und werden noch gesendet.
    }

## Räume
favourites = Favoriten
favourite = Favorit: steht in Ihrer Liste vorn
more-unread = { $own ->
        [0] Noch { $rooms } ungelesen
       *[other] Noch { $rooms } ungelesen, { $own } für Sie
    }
ask-notify = Soll Ihr Browser melden, wenn Ihnen jemand antwortet oder schreibt?
ask-notify-yes = Ja, melden
ask-notify-no = Nein, danke
notify-call = 📞 Hat einen Anruf gestartet
new-message = Neue Nachricht
group-talks = Gruppengespräche
notes-to-self = Eigene Notizen
notes-text = Außer Ihnen ist hier niemand. Ihre Notizen stehen im Protokoll der Firma, wie alle anderen Nachrichten.
about-talk = Über dieses Gespräch
more-talks = { $hidden ->
        [0] Weniger anzeigen
       *[other] { $hidden } mehr anzeigen
    }
unread-rooms = Ungelesen
room-marked = Als ungelesen markiert
organise = Seitenleiste ordnen
edit-section = „{ $name }“ bearbeiten
sidebar-full = Das ist mehr, als Ihr Konto speichern kann. Entfernen Sie Favoriten oder einen Abschnitt.
inbox = Eingang
threads = Threads
drafts-link = Entwürfe
directory = Verzeichnis
files-here = Hier geteilte Dateien
drafts-refused = nicht gesendet
archived-rooms = Archivierte Räume
archived-note = Dieser Raum ist archiviert. Er lässt sich weiter lesen und durchsuchen.
archived-ask = Seine Leitung kann ihn zurückholen.
unarchive-room = Aus dem Archiv holen
alone = Hier ist noch niemand sonst.
invite-people = Leute einladen
invited = { $name } ist jetzt in diesem Raum
room-not-kept = Dieser Browser hat diesen Raum nicht aufbewahrt. Er öffnet sich, sobald es eine Verbindung gibt.
rooms = Räume
direct = Direktnachrichten
jump = Springen zu …
search-or-jump = Suchen, springen …
add-room = Raum hinzufügen
browse = Raum finden
create-room = Neuer Raum
write-somebody = Jemandem schreiben
unread = ungelesen
draft = Entwurf
something-not-sent = Eine Nachricht wurde nicht gesendet
your-rooms = Ihre Räume
other-rooms = Räume zum Beitreten
people = Personen
pages = Mehr
welcome = Willkommen
welcome-text = In Räumen sprechen alle miteinander, die zu einem Team oder einer Sache gehören, und zu zweit direkt. Sie sind noch in keinem Raum: Finden Sie einen, oder schreiben Sie jemandem.
welcome-keys = { $jump } springt zu jedem Raum und jeder Person. { $keys } zeigt alle Tasten.
cannot-show = Das lässt sich nicht anzeigen
topic = Thema

## In einem Raum
about = Über diesen Raum
details = { $members ->
        [one] 1 Mitglied
       *[other] { $members } Mitglieder
    }
members = { $members ->
        [one] Ein Mitglied
       *[other] { $members } Mitglieder
    }
invite = Einladen
leave = Raum verlassen
find-person = Jemanden beim Namen finden
role = { $role ->
        [ROLE_OWNER] Leitung
        [ROLE_GUEST] Gast
       *[other] Mitglied
    }
to-newest = Zum Neuesten
new-messages = Neu
came-new = { $messages } neue Nachrichten
typing = { $people ->
        [one] { $first } schreibt …
        [2] { $first } und { $second } schreiben …
       *[other] Mehrere schreiben …
    }
owners-post-note = Hier schreibt nur die Leitung. Sie können in Threads antworten und reagieren.
closed-note = Dieser Raum ist geschlossen. Er lässt sich lesen, nimmt aber nichts mehr auf.

## Nachrichten
automatic = automatische Antwort
bold = Fett
code = Code
ctrl = Strg
write-short = Nachricht
write-to = Nachricht an { $room }
send = Senden
emoji = Emoji
add-emoji = Emoji hinzufügen
custom-group = selbst angelegt
find-emoji = Emoji finden
react = Reagieren
react-with = Mit { $emoji } reagieren
reactions = Reaktionen
tools = Was Sie mit dieser Nachricht tun können
edit = Bearbeiten
editing = Sie bearbeiten eine Nachricht
edited = bearbeitet
written-at = geschrieben um { $time }
recovered-at = wiederhergestellt, ursprünglich gesendet: { $time }
versions = Änderungen
copy-link = Link kopieren
link-copied = Link kopiert
delete = Löschen
delete-title = Diese Nachricht löschen?
delete-text = Niemand im Raum sieht sie dann noch. Im Protokoll der Firma bleibt sie.
deleted = Diese Nachricht wurde gelöscht.
waiting = Wartet auf das Senden
not-sent = Nicht gesendet. { $why }
held = Jemand sieht sich das an, bevor es gesendet wird. Es erscheint hier, sobald es freigegeben ist.
held-hide = Ausblenden
confirm-why = Die Regeln Ihres Unternehmens bitten Sie um einen zweiten Blick.
confirm = Trotzdem senden?
send-all-the-same = Senden
change = Ändern
discard = Verwerfen
pasted-as-file = Das ist zu lang für eine Nachricht und hängt darum als Datei an.
too-long = { $over ->
        [one] Das ist ein Zeichen zu lang.
       *[other] Das ist etwa { $over } Zeichen zu lang.
    }
not-kept = Ihr Browser kann nichts aufbewahren, vielleicht weil die Festplatte voll ist. Diese Nachricht geht hinaus, sobald es eine Verbindung gibt: Lassen Sie diese Seite bis dahin offen.

## Dateien
attach = Dateien anhängen
take-picture = Foto aufnehmen
choose-files = Dateien wählen
drop-here = Dateien hier ablegen, um sie anzuhängen
files-in-the-way = Eine Datei lässt sich nicht senden. Entfernen Sie sie zuerst.

## Threads, Erwähnungen und Angeheftetes
thread = Thread
reply = Antworten
reply-in-thread = In einem Thread antworten
in-thread = In einem Thread
replies = { $replies ->
        [one] Eine Antwort
       *[other] { $replies } Antworten
    }
completions = Vorschläge
not-in-room = nicht in diesem Raum
everybody-here = Alle in diesem Raum
pins = Angeheftete Nachrichten
pin = Für alle anheften
unpin = Nicht mehr anheften
no-pins = Nichts ist angeheftet
no-pins-text = Was alle im Raum wiederfinden sollen, lässt sich im Menü einer Nachricht anheften.
show-in-room = Im Raum zeigen
older = Ältere
event-pinned = { $who } hat eine Nachricht angeheftet
event-unpinned = { $who } hat eine Nachricht abgelöst

## Gemerktes
saved-messages = Gemerkt
save-for-later = Merken
saved-for-later = Nachricht gemerkt
unsave = Nicht mehr merken
unsaved = Nicht mehr gemerkt
remind-me = Erinnern …
reminder = Erinnerung
reminder-at = Erinnerung: { $time }
due = fällig
reminders-due = { $due ->
        [one] Eine Erinnerung ist fällig. Sie finden sie unter „Gemerkt“.
       *[other] { $due } Erinnerungen sind fällig. Sie finden sie unter „Gemerkt“.
    }

## Suche
search = Suche
search-here = In diesem Raum suchen
search-for = Nachrichten mit „{ $words }“ suchen
messages = Nachrichten
found = Was gefunden wurde
more-found = Mehr zeigen
searched-until = Ihre Räume und Gespräche sind bis { $time } durchsucht.
back-to-found = Zurück zu den Treffern
from-person = Von { $name }
span = { $open ->
        [end] Seit { $since }
        [begin] Bis { $until }
       *[no] { $since } – { $until }
    }
order = Reihenfolge
direct-talk = Direktnachricht

## Was geschah
system = Jemand
event-room-created = { $direct ->
        [yes] { $who } hat dieses Gespräch begonnen
       *[no] { $who } hat den Raum { $name } angelegt
    }
event-joined = { $who } ist beigetreten
event-left = { $who } ist gegangen
event-invited = { $who } hat { $whom } hinzugefügt
event-removed = { $who } hat { $whom } entfernt
event-parted = Die Regeln Ihres Unternehmens haben { $whom } aus diesem Raum genommen
event-role = { $role ->
        [ROLE_OWNER] { $who } hat { $whom } die Leitung gegeben
        [ROLE_GUEST] { $who } hat { $whom } zum Gast gemacht
       *[other] { $who } hat { $whom } zum Mitglied gemacht
    }
event-owner-named = Die Verwaltung hat { $whom } die Leitung gegeben
event-topic = { $named ->
        [no] { $who } hat das Thema entfernt
       *[yes] { $who } hat das Thema gesetzt: { $topic }
    }
event-renamed = { $who } hat diesen Raum { $name } genannt
event-archived = { $who } hat diesen Raum archiviert
event-unarchived = { $who } hat diesen Raum aus dem Archiv geholt
event-made-private = { $who } hat diesen Raum privat gemacht
event-history-shared = { $who } lässt neue Mitglieder frühere Nachrichten lesen
event-history-unshared = { $who } lässt neue Mitglieder frühere Nachrichten nicht mehr lesen
event-posting-restricted = { $who } lässt hier nur noch die Leitung schreiben
event-posting-opened = { $who } lässt hier wieder alle schreiben
event-closed = Die Verwaltung hat diesen Raum geschlossen
event-erased = { $gone ->
        [one] { $who } hat eine Nachricht auf Verlangen endgültig gelöscht: { $why }
       *[other] { $who } hat { $gone } Nachrichten auf Verlangen endgültig gelöscht: { $why }
    }
event-file-released = { $who } hat eine Datei geöffnet, die nicht auf Viren geprüft werden konnte: { $why }
event-expired = Nachrichten wurden endgültig gelöscht, weil ihre Aufbewahrungsfrist abgelaufen ist
event-gap = { $gap ->
        [GAP_REASON_BEFORE_MEMBERSHIP] Sie sehen, was seit Ihrem Beitritt gesagt wurde
        [GAP_REASON_RETENTION] Ältere Nachrichten werden nicht mehr aufbewahrt
        [GAP_REASON_ERASED] Was hier stand, wurde auf Verlangen endgültig gelöscht
        [GAP_REASON_LOST] Nach einem Ausfall können hier Nachrichten fehlen
       *[other] Manche Nachrichten sind nicht mehr da
    }
event-other = { $who }: { $kind }

## Personen
available = Erreichbar
busy = Beschäftigt
away = Abwesend
own-menu = { $name }: Status und Einstellungen
sign-out = Abmelden

## Anmelden
password-forgotten = Passwort vergessen? Fragen Sie, wer Hansard in Ihrer Firma betreibt.
sign-in-to = Bei { $company } anmelden
sign-in = Anmelden
continue-with = Weiter mit { $provider }
continue-as = Weiter als { $name }
demo = Das ist eine Vorführung auf einem Rechner. Wer möchten Sie sein?
user-name = Name oder E-Mail
password = Passwort
session-ended = Ihre Sitzung ist beendet. Was Sie geschrieben haben, ist aufbewahrt.
sign-in-failed = Das hat nicht geklappt. Versuchen Sie es noch einmal.
no-way-in = Hier kann sich noch niemand anmelden: Die Verwaltung muss erst einen Weg wählen.
no-network = Keine Verbindung
no-network-text = Hansard ist nicht erreichbar. Was Sie geschrieben haben, ist in diesem Browser aufbewahrt.

## Wer mit wem sprechen darf
contacts-wait = { $asks ->
        [one] Ein Kontakt wartet auf Ihre Zustimmung
       *[other] { $asks } Kontakte warten auf Ihre Zustimmung
    }
outside = In diesem Raum sind Personen eines anderen Unternehmens.
outsider = Extern
contacts = Kontakte
whom-to-ask-now = Wen fragen?
contact-reason = Warum
ask-contact = Fragen
refused-kept-apart = Die Regeln Ihres Unternehmens trennen Sie.
refused-contact-needed = Die Regeln Ihres Unternehmens verlangen einen genehmigten Kontakt.

## Der Hinweis
record = Aufzeichnungen

## Konten
profile = Profil
profile-name = Name
profile-title = Funktion
profile-office = Büro
department = Abteilung
email = E-Mail
their-time = Ortszeit
local-time = dort { $time }
about-person = Über { $name }
write = Schreiben
save = Speichern
saved = Gespeichert
until = { $word } bis { $time }
until-day = endet: { $day }
end-credential = Beenden
by-passkey = Mit einem Passkey anmelden
passkey-there = Auf diesem Gerät gibt es schon einen Passkey für Sie.
no-passkey = Es wurde kein Passkey benutzt. Versuchen Sie es noch einmal, oder wählen Sie einen anderen Weg.
days = { $days } Tage
copy = Kopieren
copied = Kopiert

## Personen, für die Verwaltung
act-asked = Beantragt. Es wartet auf eine zweite Person.
acts-wait = { $acts ->
        [one] Ein Vorgang wartet auf eine zweite Zustimmung
       *[other] { $acts } Vorgänge warten auf eine zweite Zustimmung
    }

## Einstellungen
settings = Einstellungen
look = Aussehen
notifications = Benachrichtigungen
notify = Neue Nachrichten melden
from = Von
to = bis

## Der Cluster
waits = Was ansteht
rules = Regeln
cluster = Cluster

## Was der Server ablehnt: Auf Englisch sagt er es selbst
refused-room-unknown = Diesen Raum gibt es nicht, oder er steht Ihnen nicht offen.
refused-not-member = Sie sind nicht in diesem Raum. Treten Sie zuerst bei.
refused-only-owners-post = Hier schreibt nur die Leitung. Antworten Sie in einem Thread.
refused-not-allowed = Ihre Rolle in diesem Raum erlaubt das nicht.
refused-room-closed = Der Raum ist geschlossen.
refused-room-archived = Der Raum ist archiviert. Seine Leitung kann ihn zurückholen.
refused-group-talk-full = Ein Gespräch hat höchstens sieben Personen. Geben Sie ihm einen Namen, dann wird es ein Raum.
refused-nothing-to-change = Das ist schon so.
refused-not-scheduled = Diese Nachricht ist nicht mehr geplant. Sie wurde gesendet oder zurückgenommen.
refused-too-many-scheduled = Sie haben in diesem Raum schon 50 Nachrichten geplant. Nehmen Sie zuerst eine zurück.
refused-not-asked = Diese Nachricht bittet Sie nicht um eine Bestätigung.
refused-has-acknowledged = Sie haben diese Nachricht schon bestätigt.
refused-text-fixed = Diese Nachricht bittet um Bestätigung und lässt sich nicht mehr ändern. Schreiben Sie eine neue.
refused-schedule-erased = Der Text wurde vor dem Senden endgültig gelöscht. Schreiben Sie die Nachricht neu.
refused-schedule-revoked = Ihre Anmeldungen wurden inzwischen beendet. Planen Sie die Nachricht noch einmal.
refused-too-many-asked = Sie haben schon 50-mal an einem Tag um Bestätigung gebeten. Versuchen Sie es morgen wieder.
refused-closed-for-good = Der Raum ist endgültig geschlossen. Er nimmt nichts mehr an.
refused-removed = Sie wurden aus diesem Raum entfernt. Wem er gehört, kann Sie wieder einladen.
refused-already-member = Diese Person ist schon dabei.
refused-already-invited = Diese Person hat den Raum verlassen. Sie ist eingeladen und kann zurückkommen.
refused-target-unknown = Diese Nachricht gibt es nicht, oder Sie sehen sie nicht.
refused-target-redacted = Diese Nachricht wurde gelöscht.
refused-last-owner = Sonst gehörte der Raum niemandem mehr. Übergeben Sie ihn zuerst.
refused-too-many-members = Der Raum ist voll.
refused-too-many-reactions = Mehr verschiedene Reaktionen gibt es hier nicht. Nehmen Sie eine davon.
refused-too-many-pins = Hier sind schon 100 Nachrichten angeheftet. Nehmen Sie zuerst eine weg.
refused-too-many-saved = Sie haben sich in diesem Raum schon 200 Nachrichten gemerkt. Nehmen Sie zuerst eine weg.
refused-level-too-low = Das geht erst, wenn alle Server aktualisiert sind.
refused-too-many-today = Mehr Räume und Einladungen gibt es heute nicht. Morgen geht es weiter.
refused-text-too-long = Der Text ist zu lang.
refused-rate-limited = Das waren zu viele Anfragen. Warten Sie ein wenig.
refused-person-unknown = Diese Person gibt es nicht.
refused-person-inactive = Diese Person ist nicht mehr im Unternehmen, oder ausgesperrt.
refused-name-taken = Diesen Namen hat schon jemand.
refused-confirm = Die Regeln Ihres Unternehmens bitten Sie um einen zweiten Blick.
refused-content-refused = Die Regeln Ihres Unternehmens lassen das nicht durch.
refused-sending-stopped = Das ging von Ihrem Konto binnen Minuten an viele Personen, wie es bei gestohlenen Konten geschieht, und geht deshalb nicht weiter. Wenn Sie es so meinen, bitten Sie die Verwaltung, es weiterzulassen.
refused-sending-slowed = Etwas, das Ihr Konto an viele geschickt hat, wurde angehalten. Bis jemand aus der Verwaltung es angesehen hat, können Sie nur in wenigen Gesprächen schreiben. Bitten Sie darum, weiterschreiben zu dürfen.
refused-file-barred = Die Regeln Ihres Unternehmens lassen diese Datei nicht in diesen Raum.
refused-file-unknown = Diese Datei gibt es nicht, oder sie steht Ihnen nicht offen.
refused-files-off = Hier gibt es keinen Platz für Dateien. Die Verwaltung kann ihn einrichten.
refused-too-many-uploads = Zu viele Ihrer Dateien sind in keiner Nachricht. Senden Sie einige, oder nehmen Sie sie weg.
refused-managed = Das steht im Verzeichnis des Unternehmens. Lassen Sie es dort ändern.
refused-own-act = Das haben Sie selbst beantragt. Jemand anderes muss zustimmen.
refused-act-ended = Das ist schon entschieden.
refused-wrong-zone = Diese Adresse ist für die eigenen Leute des Unternehmens. Melden Sie sich unter der Adresse an, die Sie bekommen haben.
refused-sign-in-refused = Damit kommen Sie nicht hinein. Prüfen Sie es, oder wählen Sie einen anderen Weg.
refused-bad-password = Dieses Passwort geht nicht. Nehmen Sie ein längeres, das niemand errät.
refused-bad-name = Dieser Name geht nicht.
