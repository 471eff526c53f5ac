## Die Liste
hooks-none = Dieser Raum hat keine Webhooks.
hooks-intro = Über Webhooks können andere Programme hier posten, die Nachrichten dieses Raums empfangen oder Slash-Befehle beantworten.
hooks-need-https = Um einen Webhook hinzuzufügen oder sein Secret zu erneuern, öffnen Sie Hansard über HTTPS.
hooks-refresh = Aktualisieren
hook-add = Webhook hinzufügen
hook-does = { $kind ->
        [HOOK_KIND_OUTGOING] Sendet die Nachrichten dieses Raums an { $host }
        [HOOK_KIND_COMMAND] Sendet den Befehl /{ $command } an { $host }
       *[other] Postet Nachrichten in diesem Raum
    }
hook-creator = Hinzugefügt von { $who } am { $day }
hook-can-mention = Darf Personen erwähnen
hook-state = { $state ->
        [HOOK_STATE_ACTIVE] Aktiv
        [HOOK_STATE_FAILING] Gestört
        [HOOK_STATE_PAUSED] Pausiert
        [HOOK_STATE_BLOCKED] Blockiert
        [HOOK_STATE_NO_ACCESS] Kein Zugriff
        [HOOK_STATE_SECRET_REVOKED] Secret widerrufen
       *[other] Inaktiv
    }
hook-advice = { $state ->
        [HOOK_STATE_FAILING] Nachrichten warten. Hansard versucht es weiter und stellt sie der Reihe nach zu.
        [HOOK_STATE_PAUSED] Es wird nichts zugestellt, bis ein Besitzer diesen Webhook fortsetzt.
        [HOOK_STATE_BLOCKED] Die Unternehmensrichtlinie erlaubt { $host } nicht mehr. Bitten Sie einen Operator, den Host in die Webhook-Ziele der Richtlinie aufzunehmen.
        [HOOK_STATE_NO_ACCESS] Sein Bot wurde entfernt oder gesperrt, sein Ersteller ist deaktiviert oder hat den Raum verlassen, oder der Raum ist geschlossen.
        [HOOK_STATE_SECRET_REVOKED] Erneuern Sie das Secret, um diesen Webhook wieder zu verwenden.
       *[other] Dieser Webhook funktioniert nicht.
    }
hook-failed = { $attempts ->
        [one] Letzter Fehler: { $time }.
       *[other] Letzter Fehler: { $time } ({ $attempts } in Folge).
    }
hook-failure = { $code ->
        [DNS] Der Hostname konnte nicht aufgelöst werden.
        [ADDRESS_NOT_ALLOWED] Die Adresse des Hosts ist nicht öffentlich. Bitten Sie einen Operator, ihr Netz beim Webhook-Ziel in der Richtlinie einzutragen.
        [CONNECTION] Die Verbindung ist fehlgeschlagen.
        [TLS] Die sichere Verbindung ist fehlgeschlagen. Prüfen Sie das Zertifikat des Empfängers.
        [TIMEOUT] Der Empfänger hat nicht rechtzeitig geantwortet.
        [REDIRECT] Der Empfänger hat mit einer Weiterleitung geantwortet, der Hansard nie folgt. Fügen Sie einen Webhook mit der endgültigen URL hinzu.
        [HTTP_STATUS] Der Empfänger hat mit dem HTTP-Status { $status } geantwortet.
        [ANSWER_NOT_POSTED] Die Antwort des Empfängers konnte nicht gepostet werden.
       *[other] Die Ursache ist unbekannt.
    }
hook-manage = Webhook { $name } verwalten
hook-action = { $action ->
        [adopt] Übernehmen…
        [resume] Fortsetzen…
        [rotate] Secret erneuern…
       *[revoke] Widerrufen…
    }

## Dialoge
hook-dialog = { $step ->
        [adopt] { $name } übernehmen?
        [create] Webhook hinzufügen
        [rotate] Secret von { $name } erneuern?
        [resume] { $name } fortsetzen?
        [revoke] { $name } widerrufen?
       *[secret] { $name } verbinden
    }
hook-adopt = Übernehmen
hook-orphaned = Sein Ersteller ist nicht mehr dabei. Übernehmen oder widerrufen Sie ihn.
hook-adopt-incoming = Der Webhook gehört dann Ihnen und erhält eine neue URL. Die alte URL funktioniert nicht mehr.
hook-adopt-outgoing = Der Webhook gehört dann Ihnen und erhält ein neues Signatur-Secret. Neue Nachrichten gehen an diese URL. Prüfen Sie daher, wer sie kontrolliert.
hook-type = Art
hook-kind = { $kind ->
        [HOOK_KIND_OUTGOING] Ausgehender Webhook
        [HOOK_KIND_COMMAND] Slash-Befehl
       *[other] Eingehender Webhook
    }
hook-kind-text = { $kind ->
        [HOOK_KIND_OUTGOING] Sendet jede neue Nachricht, Bearbeitung und Löschung in diesem Raum an eine URL.
        [HOOK_KIND_COMMAND] Sendet Nachrichten, die mit seinem Befehl beginnen, an eine URL.
       *[other] Lässt ein Programm hier posten. Funktioniert mit Programmen, die Webhooks von Slack oder Mattermost unterstützen.
    }
hook-name = Name
hook-name-hint = Erscheint als Absender
hook-command = Befehl
hook-command-built-in = /{ $command } ist ein eingebauter Befehl, den der Webclient statt Ihres Befehls ausführt. Wählen Sie ein anderes Wort.
hook-url = URL
hook-url-text = Die Unternehmensrichtlinie muss diesen Host erlauben. Alle Mitglieder sehen den Host, aber nicht den Rest der URL.
hook-mentions = Erwähnungen erlauben
hook-mentions-text = Seine Nachrichten können Personen benachrichtigen, auch alle im Raum.
hook-rotate = Secret erneuern
hook-rotate-url = Sie erhalten eine neue URL. Die bisherige URL funktioniert sofort nicht mehr. Aktualisieren Sie deshalb alle Programme, die sie verwenden.
hook-rotate-secret = Sie erhalten ein neues Signatur-Secret, das sofort verwendet wird. Der Empfänger kann Anfragen erst wieder prüfen, wenn Sie es dort eintragen.
hook-resume = Fortsetzen
hook-resume-text = Hansard versucht es jetzt erneut und stellt die wartenden Nachrichten der Reihe nach an { $host } zu.
hook-skip = Wartende Nachrichten überspringen
hook-skip-text = Sie werden nie zugestellt. Das lässt sich nicht rückgängig machen.
hook-skip-and-resume = Überspringen
hook-revoke-text = Der Webhook funktioniert sofort nicht mehr und sein Bot verlässt den Raum. Seine Nachrichten bleiben erhalten. Das lässt sich nicht rückgängig machen.

## Secrets
hook-url-once = Kopieren Sie diese URL jetzt in Ihr Programm. Sie wird nicht noch einmal angezeigt. Wer sie kennt, kann in diesem Raum posten.
hook-secret-once = Kopieren Sie dieses Secret jetzt in den Empfänger. Es wird nicht noch einmal angezeigt.
hook-secret-url = Webhook-URL
hook-secret = Signatur-Secret
hook-secret-text = Mit diesem Secret und einer Bibliothek für Standard Webhooks kann der Empfänger prüfen, ob eine Anfrage von Hansard stammt.
hook-example = Im Terminal ausprobieren
hook-example-text = Hallo von curl
hook-done = Fertig

## Ablehnungen
hook-unknown = Dieser Webhook wurde widerrufen.
hook-target-not-allowed = Die Unternehmensrichtlinie erlaubt keine Webhooks an { $target }. Bitten Sie einen Operator, diese Adresse in die Webhook-Ziele der Richtlinie aufzunehmen, und versuchen Sie es dann erneut.
refused-too-many-hooks = Dieser Raum hat bereits 20 Webhooks und Slash-Befehle. Widerrufen Sie zuerst einen.
refused-command-taken = Diesen Befehl gibt es in diesem Raum bereits. Wählen Sie ein anderes Wort oder widerrufen Sie ihn.
refused-bad-hook-command = Ein Befehl beginnt mit einem Buchstaben und hat höchstens 32 Zeichen: a bis z, Ziffern, Binde- und Unterstriche.
refused-bad-hook-url = Geben Sie eine http- oder https-URL mit höchstens 2.048 ASCII-Zeichen an, ohne Benutzername, Passwort und Fragment.
