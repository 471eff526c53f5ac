var e=`## Listen und Zeiten
list-incomplete = Diese Liste ist vielleicht nicht vollständig.
show-further = Mehr zeigen
room-left = Ein Raum, in dem Sie nicht mehr sind
choose-time = Geben Sie an, wann.
choose-later = Das ist vorbei. Wählen Sie eine Zeit in der Zukunft.
choose-sooner = Wählen Sie eine Zeit innerhalb eines Jahres.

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
format-plain = Einfacher Text
format-new-line = Umschalt Enter beginnt eine neue Zeile
format-keys = Tastatur
format-address = Adresse
format-words = Angezeigter Text
format-insert = Einfügen
format-bad-address = Geben Sie eine Webadresse ein, etwa https://example.com.
format-preview = Vorschau
copy-code = Code kopieren
code-copied = Code kopiert
code-selected = Ihr Browser lässt diese Seite nichts kopieren. Der Code ist markiert: Kopieren Sie ihn selbst.

## An einer Nachricht
preview-unavailable = Die verlinkte Nachricht gibt es nicht mehr, oder Sie haben keinen Zugang zu ihr.
copy-text = Text kopieren
text-copied = Text kopiert
who-reacted = Wer reagiert hat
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
thread-dismiss = Ausblenden
quote-message = Zitieren
forward = Weiterleiten
forward-item = Weiterleiten …
forwarded = Nachricht weitergeleitet
forward-find = An welchen Raum oder wen?
forward-comment = Kommentar (optional)
forward-private = Das stammt aus einem privaten Gespräch. Ihre Kopie können auch Personen lesen, die nicht dabei sind.
forward-outside = Personen einer anderen Firma werden das lesen.
forward-with-files = Kopien der Dateien anhängen
forward-in-field = Nachricht und Dateien kommen dort ins Eingabefeld, und Sie senden sie ab.
peer-quiet = { $name } hat Benachrichtigungen pausiert.
peer-notify = Trotzdem benachrichtigen
peer-urgent = 🔔 Dringend: { $text }
forward-files = Dateien werden genannt, nicht kopiert. Wer das Original lesen darf, öffnet sie dort.
room-files-none = Noch keine Dateien
room-files-none-text = Hier stehen die Dateien und Bilder, die in diesem Raum gesendet werden.

## Später senden
later = Später senden
later-options = Planen oder um Bestätigung bitten
later-their-morning = Wenn bei { $name } Morgen ist
later-both-clocks = { $there } dort; bei Ihnen { $when }
later-their-clock = Bei { $name } ist es dann { $there }.
later-tomorrow = Morgen früh
later-monday = Montag früh
later-other = Zu einer anderen Zeit …
later-time = Datum und Uhrzeit ({ $zone })
later-text = Nachricht
later-schedule = Planen
later-on-record = Vorher sieht sie niemand im Raum. Im Protokoll der Firma steht sie ab jetzt, auch wenn Sie sie zurücknehmen.
later-recorded = Im Protokoll der Firma steht sie ab jetzt.
later-no-text = Schreiben Sie zuerst Ihre Nachricht.
later-no-files = Eine Nachricht mit Dateien lässt sich nicht planen. Entfernen Sie die Dateien, oder senden Sie jetzt.
later-no-ack = Eine geplante Nachricht kann nicht um Bestätigung bitten. Tun Sie das nach dem Senden in ihrem Menü.
later-here = { $messages ->
        [one] Ihre Nachricht ist für { $when } geplant.
       *[other] { $messages } Nachrichten sind geplant, die nächste für { $when }.
    }
later-refused-here = { $messages ->
        [one] Eine geplante Nachricht wurde nicht gesendet.
       *[other] { $messages } geplante Nachrichten wurden nicht gesendet.
    }
later-unsent = Ihre Nachricht wartet darauf, geplant zu werden.
later-held = Jemand sieht sich Ihre geplante Nachricht an, bevor sie gesendet wird.
later-meant-for = Vorgesehen für { $when }
later-show = Anzeigen
later-change = Geplante Nachricht ändern
later-now = Jetzt senden
later-cancel = Nicht senden
later-to-drafts = Zu den Entwürfen
later-remove = Aus der Liste entfernen
later-cancelled = Sie wird nicht gesendet. Ihr Text steht bei Ihren Entwürfen.

## Entwürfe
drafts-title = Entwürfe und Geplantes
drafts-unsent = Noch nicht gesendet
drafts-scheduled = Geplant
drafts-own = Entwürfe in diesem Browser
drafts-kind = { $kind ->
        [forward] Kommentar zum Weiterleiten
        [scheduled] Änderung einer geplanten Nachricht
       *[edit] Änderung einer Nachricht
    }
drafts-resume = Weiterschreiben
drafts-discard = Diesen Entwurf verwerfen?
drafts-none = Keine Entwürfe, nichts geplant
drafts-none-text = Was Sie zu schreiben beginnen, bleibt hier. Mit dem Pfeil neben „Senden“ senden Sie eine Nachricht später.

## Gelesen und bestätigt
ack-ask = Um Bestätigung bitten
ack-ask-item = Um Bestätigung bitten …
ack-ask-text = Alle hier sollen bestätigen, dass sie diese Nachricht gelesen haben. Sie sehen, wer noch fehlt, und wer fehlt, wird erinnert.
ack-day = Bis einschließlich
ack-final = Sobald die Nachricht darum bittet, lässt sie sich nicht mehr bearbeiten.
ack-ask-now = Bitten
ack-add = Hinzufügen
ack-move = Frist ändern …
ack-will-ask = Bittet um Bestätigung bis { $when }.
ack-drop = Nicht darum bitten
ack-not-asked = Ihre Nachricht wurde gesendet. Dies ist die Bitte um Bestätigung dazu:
ack-please = Bitte bestätigen Sie, dass Sie das gelesen haben
ack-due = Bis { $when }.
ack-was-due = Die Frist endete { $when }.
ack-on-record = Ihr Name und die Zeit kommen dauerhaft ins Protokoll.
ack-confirm = Ich habe es gelesen
ack-done = Sie haben das gelesen und bestätigt
ack-since = Im Protokoll seit { $when }.
ack-count = { $people ->
        [0] Noch niemand hat bestätigt
        [one] Eine Person hat bestätigt
       *[other] { $people } Personen haben bestätigt
    }
ack-who = Wer bestätigt hat
ack-progress = Bestätigt: { $done } von { $all }.
ack-remind = Jetzt erinnern
ack-reminded = Die Übrigen werden jetzt erinnert.
refused-reminded-lately = Es wurde vor weniger als einer Stunde erinnert. Versuchen Sie es später wieder.
ack-save = Als CSV speichern
ack-time = Zeit ({ $zone })
ack-find = Name, Büro oder Abteilung
ack-filter = Wer gezeigt wird
ack-all = Alle
ack-missing = Noch nicht
ack-confirmed = Bestätigt
ack-waiting = Wartet auf Ihre Bestätigung

## Whom a message reaches
audience-title = Diese Nachricht senden?
crowd = Das benachrichtigt bis zu { $people } Personen.
crowd-in-zones = Das benachrichtigt bis zu { $people } Personen in { $zones } Zeitzonen.
audience-missing = { $people ->
        [one] { $names } ist nicht in diesem Raum und wird nicht benachrichtigt.
       *[other] { $names } sind nicht in diesem Raum und werden nicht benachrichtigt.
    }
audience-invite = { $names } vorher einladen
meant-who = Wer ist @{ $name }?
meant-nobody = Niemand: als Text stehen lassen
meant-choose = Wählen Sie, wer gemeint ist.
meant-unknown = Für { $names } wird niemand benachrichtigt. Um jemanden zu erwähnen, tippen Sie @ und wählen aus der Liste.

## Threads
follow-start = Folgen
follow-stop = Nicht mehr folgen
follow-start-item = Thread folgen
follow-stop-item = Thread nicht mehr folgen
follow-on = Neue Antworten kommen in Ihren Eingang.
follow-off = Nur Erwähnungen kommen in Ihren Eingang.
in-reply-to = Antwort auf
also-to-room = Auch in den Raum senden
also-to-talk = Auch in das Gespräch senden

## Commands
command-hint = { $name ->
        [remind] mich in 2 Stunden an den Bericht
        [call] Anruf beginnen
        [invite] @jemanden in diesen Raum holen
        [topic] Thema des Raums setzen
        [away] Abwesend sein, auf Wunsch mit Notiz
        [back] Wieder erreichbar sein
        [mute] Stummschaltung ein oder aus
        [leave] Diesen Raum verlassen
       *[shrug] ¯\\_(ツ)_/¯ an die Nachricht hängen
    }
command-unknown = Den Befehl /{ $name } gibt es hier nicht. Wenn Sie ihn als Text senden, lesen ihn alle im Raum.
command-alone = /{ $name } geht weder mit Dateien noch später. Wenn Sie es als Text senden, lesen es alle im Raum.
command-list = Befehle hier: { $names }
command-as-text = Als Text senden
command-offline = Befehle brauchen eine Verbindung. Versuchen Sie es wieder, sobald sie da ist.
command-remind-usage = Sagen Sie, wann und woran: „/remind mich in 2 Stunden an den Bericht“ oder „/remind mich morgen um 9:30 an den Bericht“. Ein Datum oder Wiederholungen gehen nicht.
command-remind-time = Wählen Sie eine Zeit innerhalb der nächsten zwölf Monate.
command-reminder-set = Erinnerung für { $when } gesetzt. Sie steht unter „Gemerkt“.
command-invite-usage = Es ist nicht klar, wen Sie einladen möchten. Tippen Sie @ nach /invite und wählen Sie aus der Liste.
command-invited-from-now = Jetzt in diesem Raum: { $names }. Was vorher gesagt wurde, bleibt verborgen.
command-invited = Jetzt in diesem Raum: { $names }
command-topic-usage = Schreiben Sie das neue Thema hinter /topic.
command-away = Sie sind abwesend. Mit /back sind Sie wieder erreichbar.
command-back = Sie sind erreichbar.
command-muted = Dieser Raum ist stumm. /mute nimmt das zurück.
command-unmuted = Dieser Raum ist nicht mehr stumm.
command-leave-usage = Um diesen Raum zu verlassen, senden Sie nur /leave.
command-leave-private = Dieses Gespräch ist privat. Um zurückzukommen, brauchen Sie womöglich eine Einladung.

## Long texts, and many who come in
text-unfold = Alles zeigen
text-fold = Weniger zeigen
arrivals-joined = { $people ->
        [one] { $who } ist beigetreten
       *[other] { $who } sind beigetreten
    }
arrivals-others = { $others } weitere
arrivals-all = Alle zeigen
arrivals-title = Wer dazukam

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
`;export{e as default};