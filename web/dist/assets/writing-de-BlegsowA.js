var e=`## Listen und Zeiten
list-incomplete = Diese Liste ist möglicherweise unvollständig.
show-further = Mehr anzeigen
room-left = Ein Raum, in dem Sie nicht mehr sind
choose-time = Geben Sie einen gültigen Zeitpunkt ein.
choose-later = Wählen Sie einen Zeitpunkt in der Zukunft.
choose-sooner = Wählen Sie einen Zeitpunkt innerhalb der nächsten zwölf Monate.

## Formatierung
formatting = Formatierung
format-bold = Fett
format-italic = Kursiv
format-strike = Durchgestrichen
format-link = Link
format-bullets = Aufzählung
format-numbers = Nummerierte Liste
format-quote = Zitat
format-table = Tabelle
format-column = Spalte
format-code = Code
format-block = Codeblock
format-plain = Nur Text
format-new-line = Umschalt + Enter für eine neue Zeile
format-keys = Tastenkürzel
format-address = Adresse
format-words = Angezeigter Text
format-insert = Einfügen
format-bad-address = Geben Sie eine Webadresse ein, etwa https://example.com.
format-preview = Vorschau
copy-code = Code kopieren
code-copied = Code kopiert
code-selected = Ihr Browser blockiert den Zugriff auf die Zwischenablage. Kopieren Sie den markierten Code manuell.

## Nachrichtenaktionen
preview-unavailable = Die verlinkte Nachricht wurde gelöscht oder Sie haben keinen Zugriff.
remove-previews = { $count ->
        [one] Linkvorschau für alle entfernen
       *[other] Linkvorschauen für alle entfernen
    }
copy-text = Text kopieren
text-copied = Text kopiert
who-reacted = Reaktionen anzeigen
reactors-others = { $others ->
        [one] eine weitere Person
       *[other] { $others } weitere
    }
mark-from-here = Als ungelesen markieren
marked-from-here = Ab hier als ungelesen markiert
replies-new = { $replies } neu
thread-news = { $replies ->
        [one] Neue Antwort auf
       *[other] { $replies } neue Antworten auf
    }
thread-unknown = eine frühere Nachricht
thread-dismiss = Ausblenden
quote-message = Zitieren
forward = Weiterleiten
forward-item = Weiterleiten …
forwarded = Nachricht weitergeleitet
forward-find = Raum oder Person suchen
forward-comment = Kommentar (optional)
forward-private = Diese Nachricht stammt aus einer privaten Unterhaltung. Durch das Weiterleiten können auch Nichtmitglieder sie sehen.
forward-outside = Externe Personen werden diese Nachricht sehen.
forward-confined = Diese Nachricht darf nur an bestimmten Standorten gespeichert werden und kann daher nicht in diese Unterhaltung weitergeleitet werden.
forward-name = Raumnamen #{ $name } anzeigen
forward-unnamed = Private Unterhaltung
forward-file = { $name } mitsenden
forward-copying = { $name } wird kopiert …
forward-not-copied = Es wurde nichts gesendet, weil { $name } nicht kopiert werden konnte. { $why }
peer-quiet = { $name } hat Benachrichtigungen pausiert.
peer-notify = Trotzdem benachrichtigen
peer-urgent = 🔔 Dringend: { $text }
forward-file-blocked = { $state ->
        [FILE_STATE_INFECTED] Diese Datei ist gesperrt. Nur ihr Name wird weitergeleitet.
        [FILE_STATE_UNSCANNABLE] Diese Datei ist gesperrt. Nur ihr Name wird weitergeleitet.
       *[FILE_STATE_WAITING] Diese Datei wurde noch nicht geprüft. Nur ihr Name wird weitergeleitet.
    }
room-files-none = Noch keine Dateien
room-files-none-text = Hier erscheinen Dateien und Bilder, die in diesem Raum geteilt werden.

## Später senden
later = Später senden
later-options = Planen oder Lesebestätigung anfordern
later-their-morning = Morgens in der Zeitzone von { $name }
later-both-clocks = { $there } Ortszeit, bei Ihnen { $when }
later-their-clock = Bei { $name } ist es dann { $there }.
later-tomorrow = Morgen früh
later-monday = Montag früh
later-other = Anderer Zeitpunkt …
later-time = Datum und Uhrzeit ({ $zone })
later-text = Nachricht
later-schedule = Planen
later-on-record = Andere Mitglieder sehen die Nachricht erst nach dem Senden. Sie wird sofort im Audit-Log Ihres Unternehmens gespeichert, auch wenn Sie das Senden später abbrechen.
later-recorded = Geplante Nachrichten werden sofort protokolliert.
later-no-text = Schreiben Sie zuerst Ihre Nachricht.
later-uploading = Sie können die Nachricht planen, sobald alle Anhänge hochgeladen sind.
later-no-files = Nachrichten mit Anhängen können erst nach Abschluss des Cluster-Upgrades geplant werden.
later-no-ack = Für geplante Nachrichten ist keine Lesebestätigung möglich. Fordern Sie sie nach dem Senden im Menü der Nachricht an.
later-here = { $messages ->
        [one] Ihre Nachricht ist für { $when } geplant.
       *[other] { $messages } Nachrichten sind geplant, die nächste für { $when }.
    }
later-refused-here = { $messages ->
        [one] Eine geplante Nachricht wurde nicht gesendet.
       *[other] { $messages } geplante Nachrichten wurden nicht gesendet.
    }
later-unsent = Ihre Nachricht wird noch geplant.
later-held = Ihre geplante Nachricht wird vor dem Senden geprüft.
later-meant-for = Geplant für { $when }
later-show = Anzeigen
later-change = Geplante Nachricht bearbeiten
later-now = Jetzt senden
later-cancel = Senden abbrechen
later-to-drafts = In Entwürfe verschieben
later-remove = Aus der Liste entfernen
later-cancelled-files = Senden abgebrochen. Der Text wurde ohne die Anhänge in Ihre Entwürfe verschoben.
later-cancelled = Senden abgebrochen. Die Nachricht wurde in Ihre Entwürfe verschoben.

## Entwürfe
drafts-title = Entwürfe und Geplantes
drafts-unsent = Noch nicht gesendet
drafts-scheduled = Geplant
drafts-own = Entwürfe
drafts-ask = Entwürfe auf anderen Geräten fortsetzen? Synchronisierte Entwürfe werden wie Nachrichten aufgezeichnet, auch wenn Sie sie nie senden.
drafts-ask-yes = Entwürfe synchronisieren
drafts-ask-no = Auf diesem Gerät behalten
drafts-sync = Entwürfe zwischen meinen Geräten synchronisieren
drafts-sync-text = Synchronisierte Entwürfe werden wie Nachrichten aufgezeichnet, auch wenn Sie sie nie senden, und Auditoren können sie lesen. Anhänge bleiben auf dem Gerät.
drafts-sync-off = Nach der Richtlinie Ihres Unternehmens bleiben Entwürfe auf dem Gerät.
drafts-kept = { $reason ->
        [CONTENT_REFUSED] Für diesen Text gilt eine Unternehmensregel. Er bleibt deshalb auf diesem Gerät.
        [TOO_MANY_DRAFTS] Sie haben die Grenze für synchronisierte Entwürfe erreicht. Dieser Text bleibt auf diesem Gerät.
       *[other] Dieser Text konnte nicht synchronisiert werden und bleibt auf diesem Gerät.
    }
drafts-conflict = Auf einem anderen Gerät gibt es einen anderen Entwurf:
drafts-ended = Dieser Entwurf wurde auf einem anderen Gerät gesendet oder verworfen, ohne Ihre Änderungen von hier.
drafts-keep-mine = Meinen behalten
drafts-keep-theirs = Den anderen verwenden
drafts-keep-both = Beide behalten
drafts-kind = { $kind ->
        [forward] Kommentar zum Weiterleiten
        [scheduled] Ungespeicherte Änderung einer geplanten Nachricht
       *[edit] Ungespeicherte Änderung
    }
drafts-resume = Entwurf bearbeiten
drafts-discard = Diesen Entwurf verwerfen?
drafts-none = Keine Entwürfe oder geplanten Nachrichten
drafts-none-text = Angefangene Nachrichten werden hier gespeichert. Mit dem Pfeil neben „Senden“ planen Sie eine Nachricht.

## Lesebestätigungen
ack-ask = Lesebestätigung anfordern
ack-ask-item = Lesebestätigung anfordern …
ack-ask-text = Alle Mitglieder werden um eine Lesebestätigung gebeten. Sie sehen, wer noch nicht bestätigt hat, und diese Personen werden erinnert.
ack-day = Fällig am
ack-final = Nach dem Anfordern können Sie die Nachricht nicht mehr bearbeiten.
ack-ask-now = Anfordern
ack-add = Hinzufügen
ack-move = Frist ändern …
ack-will-ask = Eine Lesebestätigung bis { $when } wird angefordert.
ack-drop = Lesebestätigung entfernen
ack-not-asked = Ihre Nachricht wurde gesendet, die Anforderung der Lesebestätigung noch nicht:
ack-please = Bitte bestätigen Sie, dass Sie diese Nachricht gelesen haben
ack-due = Fällig: { $when }.
ack-was-due = Die Frist endete { $when }.
ack-on-record = Ihre Bestätigung wird dauerhaft protokolliert.
ack-confirm = Als gelesen bestätigen
ack-done = Sie haben diese Nachricht als gelesen bestätigt
ack-since = Protokolliert: { $when }.
ack-count = { $people ->
        [0] Noch keine Bestätigungen
        [one] 1 Person hat bestätigt
       *[other] { $people } Personen haben bestätigt
    }
ack-who = Bestätigungen anzeigen
ack-progress = Bestätigt: { $done } von { $all }.
ack-remind = Erinnerung senden
ack-reminded = Alle, die noch nicht bestätigt haben, werden erinnert.
refused-too-many-pins = In diesem Raum sind bereits 100 Nachrichten angeheftet. Lösen Sie zuerst eine.
refused-too-many-saved = Sie haben in diesem Raum bereits 200 Nachrichten gespeichert. Entfernen Sie zuerst eine.
refused-group-talk-full = Ein Gruppenchat hat höchstens sieben Mitglieder. Wandeln Sie ihn in einen privaten Raum um.
refused-not-scheduled = Diese Nachricht ist nicht mehr geplant. Sie wurde gesendet oder verworfen.
refused-too-many-scheduled = Sie haben in diesem Raum bereits 50 Nachrichten geplant. Entfernen Sie zuerst eine.
refused-not-asked = Sie müssen diese Nachricht nicht bestätigen.
refused-has-acknowledged = Sie haben diese Nachricht bereits bestätigt.
refused-text-fixed = Nachrichten mit Lesebestätigung können nicht bearbeitet werden. Senden Sie eine neue Nachricht.
refused-schedule-erased = Der Text wurde vor dem Senden endgültig gelöscht. Schreiben Sie die Nachricht neu.
refused-schedule-revoked = Ihre Sitzungen wurden inzwischen beendet. Planen Sie die Nachricht erneut.
refused-too-many-asked = Das Tageslimit von 50 Lesebestätigungen ist erreicht. Versuchen Sie es morgen erneut.
refused-reminded-lately = Die letzte Erinnerung liegt weniger als eine Stunde zurück. Versuchen Sie es später erneut.
ack-save = CSV herunterladen
ack-time = Zeit ({ $zone })
ack-find = Name, Standort oder Abteilung
ack-filter = Nach Status filtern
ack-all = Alle
ack-left = Nicht mehr im Raum
ack-deactivated = Konto deaktiviert
ack-missing = Ausstehend
ack-confirmed = Bestätigt
ack-waiting = Wartet auf Ihre Bestätigung

## Erwähnungen
audience-title = Diese Nachricht senden?
crowd = Bis zu { $people } Personen werden benachrichtigt.
crowd-in-zones = Bis zu { $people } Personen in { $zones } Zeitzonen werden benachrichtigt.
mentions-over = Eine Nachricht kann höchstens { $people } Personen und { $groups } Gruppen erwähnen. { $over ->
        [one] 1 Erwähnung löst
       *[other] { $over } Erwähnungen lösen
    } keine Benachrichtigung aus.
audience-missing = { $people ->
        [one] { $names } ist nicht in diesem Raum und wird nicht benachrichtigt.
       *[other] { $names } sind nicht in diesem Raum und werden nicht benachrichtigt.
    }
audience-invite = { $names } vorher einladen
meant-who = Wen meinen Sie mit @{ $name }?
meant-nobody = Niemanden (als Text belassen)
meant-choose = Wählen Sie aus, wen Sie erwähnen möchten.
meant-unknown = Für { $names } wird niemand benachrichtigt. Um jemanden zu erwähnen, tippen Sie @ und wählen aus der Liste.

## Threads
follow-start = Folgen
follow-stop = Nicht mehr folgen
follow-start-item = Thread folgen
follow-stop-item = Thread nicht mehr folgen
follow-on = Neue Antworten erscheinen in Ihrem Posteingang.
follow-off = Nur Erwähnungen erscheinen in Ihrem Posteingang.
in-reply-to = Antwort auf
also-in-room = Auch in den Raum gesendet
also-in-talk = Auch in die Unterhaltung gesendet
also-to-room = Auch in den Raum senden
also-to-talk = Auch in die Unterhaltung senden

## Commands
command-hint = { $name ->
        [remind] mich in 2 Stunden an den Bericht
        [call] Anruf starten
        [invite] @Person zu diesem Raum hinzufügen
        [topic] Thema des Raums festlegen
        [away] Status auf „Abwesend“ setzen, optional mit Statusmeldung
        [back] Status auf „Verfügbar“ setzen
        [mute] Stummschaltung ein oder aus
        [leave] Diesen Raum verlassen
       *[shrug] ¯\\_(ツ)_/¯ an die Nachricht hängen
    }
command-unknown = /{ $name } ist hier kein gültiger Befehl. Wenn Sie ihn als Text senden, sehen ihn alle im Raum.
command-alone = /{ $name } kann weder Anhänge enthalten noch geplant werden. Wenn Sie den Befehl als Text senden, sehen ihn alle im Raum.
command-list = Verfügbare Befehle: { $names }
command-hook-hint = { $name } · für alle im Raum sichtbar
command-hook-note = Alle im Raum sehen diesen Befehl. Er wird außerdem an { $host } gesendet.
command-as-text = Als Text senden
command-offline = Befehle funktionieren offline nicht. Versuchen Sie es erneut, sobald Sie wieder online sind.
command-remind-usage = Geben Sie einen Anlass und eine eindeutige Zeit an, z. B. „/remind mich in 2 Stunden an den Bericht“ oder „/remind mich am 5. Januar um 9:30 an den Bericht“. Wiederholungen werden nicht unterstützt.
command-remind-skipped = Diese Uhrzeit gibt es wegen der Zeitumstellung nicht. Wählen Sie eine andere.
command-remind-time = Wählen Sie einen Zeitpunkt innerhalb der nächsten zwölf Monate.
command-reminder-set = Erinnerung für { $when } erstellt. Sie finden sie unter „Gespeichert“.
command-invite-usage = Um jemanden einzuladen, tippen Sie @ nach /invite und wählen Sie die Person aus der Liste.
command-invited-from-now = Hinzugefügt: { $names }. Neue Mitglieder sehen keine früheren Nachrichten.
command-invited = Hinzugefügt: { $names }
command-topic-usage = Geben Sie das neue Thema nach /topic ein.
command-away = Ihr Status ist „Abwesend“. Mit /back sind Sie wieder verfügbar.
command-back = Ihr Status ist „Verfügbar“.
command-muted = Raum stummgeschaltet. Mit /mute heben Sie die Stummschaltung auf.
command-unmuted = Stummschaltung aufgehoben.
command-leave-usage = Um diesen Raum zu verlassen, senden Sie /leave ohne weiteren Text.
command-leave-private = Diese Unterhaltung ist privat. Um wieder beizutreten, benötigen Sie möglicherweise eine Einladung.

## Lange Nachrichten und neue Mitglieder
text-unfold = Alles anzeigen
text-fold = Weniger anzeigen
arrivals-joined = { $people ->
        [one] { $who } ist beigetreten
       *[other] { $who } sind beigetreten
    }
arrivals-added = { $people ->
        [one] { $who } wurde automatisch hinzugefügt
       *[other] { $who } wurden automatisch hinzugefügt
    }
arrivals-others = { $others } weitere
arrivals-all = Alle anzeigen
arrivals-title = Neue Mitglieder

## Isolation und Failover
provisional-mark = An diesem Standort gespeichert
provisional-text = Diese Nachricht ist gesendet, aber noch kein anderer Standort hat eine Kopie. Dieser Browser bewahrt sie bis dahin auf und sendet sie bei Bedarf erneut. Beim Abmelden wird die Kopie im Browser gelöscht.
delayed-strict = Der Standort dieses Raums ist isoliert und nimmt Nachrichten nur mit einer Kopie an einem anderen Standort an. Diese Nachricht wird gesendet, sobald die Verbindung wieder steht.
delayed-lease = Der Standort dieses Raums ist schon zu lange isoliert. Diese Nachricht wird gesendet, sobald die Verbindung wieder steht.
resend-failed = { $method ->
        [RedactMessage] Das Löschen einer Nachricht ging bei einem Standortausfall verloren und ließ sich nicht wiederholen.
        [RemoveMember] Das Entfernen von { $name } ging bei einem Standortausfall verloren und ließ sich nicht wiederholen.
       *[other] Diese Nachricht ging bei einem Standortausfall verloren und ließ sich nicht erneut senden.
    }
later-unconfirmed = Nach einem Standortausfall angehalten, weil sie schon gesendet oder zurückgezogen worden sein könnte. Wenn Sie bestätigen, wird sie zur geplanten Zeit gesendet, oder sofort, falls diese vorbei ist.
later-confirm = Bestätigen

## Rooms that follow a group
event-group = { $kind ->
        [group_linked] { $audience ->
                [everyone] { $who } hat diesen Raum zum Standardraum für alle Beschäftigten gemacht
                [named] { $who } hat diesen Raum mit der Gruppe { $name } verknüpft
               *[unknown] { $who } hat diesen Raum mit einer Gruppe verknüpft
            }
        [group_unlinked] { $who } hat das automatische Hinzufügen und Entfernen von Mitgliedern beendet
       *[removed] { $whom } gehört nicht mehr zur Gruppe dieses Raums und wurde entfernt
    }

## Webhooks
event-hook = { $kind ->
        [hook_added] { $type ->
                [HOOK_KIND_INCOMING] { $who } hat den Webhook { $name } hinzugefügt, der in diesem Raum posten kann
                [HOOK_KIND_OUTGOING] { $who } hat den Webhook { $name } hinzugefügt, der die Nachrichten dieses Raums an { $host } sendet
                [HOOK_KIND_COMMAND] { $who } hat den Befehl /{ $command } ({ $name }) hinzugefügt, der an { $host } gesendet wird
               *[other] { $who } hat den Webhook { $name } hinzugefügt
            }
        [hook_rotated] { $who } hat das Secret des Webhooks { $name } erneuert
        [hook_resumed] { $skipped ->
                [yes] { $who } hat den Webhook { $name } fortgesetzt und die wartenden Nachrichten übersprungen
               *[no] { $who } hat den Webhook { $name } fortgesetzt
            }
        [hook_removed] { $who } hat den Webhook { $name } widerrufen
       *[other] { $who } hat den Webhook { $name } geändert
    }

## Thread panel
resize-thread = Breite des Threads
resize-thread-hint = Ziehen ändert die Breite. Ein Doppelklick setzt sie zurück.

## The message menu, the palette and the emoji picker
group-talks = Gruppenchats
your-rooms = Ihre Räume
other-rooms = Weitere Räume
copy-link = Link kopieren
link-copied = Link kopiert
delete-title = Diese Nachricht löschen?
delete-text = Die Nachricht wird für alle im Raum entfernt. Sie bleibt im Audit-Log Ihres Unternehmens gespeichert.
change = Ändern
pin = Für alle anheften
save-for-later = Für später speichern
saved-for-later = Nachricht gespeichert
search-for = Nachrichten mit „{ $words }“ suchen

## Importierter Verlauf
import-mark = aus { $source }
import-title = Importierte Nachricht
import-explanation = Am { $date } aus { $source } importiert. Absender, Zeit und Text stammen aus dem Export. Hansard hat sie nicht selbst aufgezeichnet.
event-import = { $kind ->
        [imported] { $who } hat am { $date } den Verlauf aus { $source } importiert
        [room_created] Der Raum { $name } wurde in { $source } erstellt
        [conversation] Diese Unterhaltung begann in { $source }
        [joined] { $people ->
            [one] { $who } war Mitglied in { $source }
           *[other] { $who } waren Mitglieder in { $source }
        }
        [left] { $people ->
            [one] { $who } war in { $source } beteiligt
           *[other] { $who } waren in { $source } beteiligt
        }
        [removed] Ein Import aus { $source } hat { $who } am { $date } aus diesem Raum entfernt
        [made_private] Ein Import aus { $source } hat diesen Raum am { $date } auf privat gestellt
        [pinned] Eine Nachricht wurde in { $source } angeheftet
        [archived] Dieser Raum wurde in { $source } archiviert
       *[other] Aus { $source } importiert: { $kind }
    }
import-pinned = { $who } hat am { $date } in { $source } eine Nachricht angeheftet
peer-inactive = { $name } hat kein aktives Konto und kann neue Nachrichten nicht lesen.
more-unread = { $own ->
        [0] Noch { $rooms } ungelesen
       *[other] Noch { $rooms } ungelesen, { $own } für Sie
    }

archived-note = Dieser Raum ist archiviert. Sie können ihn weiterhin lesen und durchsuchen.
refused-too-old-to-retry = Dies ist über 30 Tage alt und wurde eventuell schon gesendet. Prüfen Sie das, bevor Sie es erneut versuchen.
`;export{e as default};