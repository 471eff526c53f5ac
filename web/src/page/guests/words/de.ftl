## Inviting a guest
guest-invite = Gast einladen
guest-organisation = Organisation
guest-organisation-text = Das Unternehmen des Gastes. Gäste verschiedener Organisationen können keinen Raum teilen.
guest-organisation-fixed = In diesem Raum sind Gäste dieser Organisation. Erstellen Sie für Gäste einer anderen einen eigenen Raum.
guest-confirm = Dieser Gast arbeitet für { $organisation }
guest-other-domain = Die Gäste dieses Raums haben Adressen in einer anderen Domain. Erstellen Sie für einen anderen Kunden einen eigenen Raum.
guest-of-other = Das ist Ihr Gast von { $other }, der einen eigenen Raum braucht. Wenn die Organisation falsch ist, beenden Sie zuerst sein Konto.
guest-last-day = Zugang bis
guest-last-day-text = { $days ->
        [one] Höchstens 1 Tag ab heute. Sie können den Zugang später verlängern.
       *[other] Höchstens { $days } Tage ab heute. Sie können den Zugang später verlängern.
    }
guest-method = Einladung
guest-by-email = Per E-Mail senden
guest-by-link = Link kopieren
guest-history = Gäste sehen frühere Nachrichten nur mit Genehmigung.
guest-added = { $name } wurde diesem Raum hinzugefügt.
guest-has-account = Das Konto besteht bereits, daher ist keine Einladung nötig.
guest-refused = { $reason ->
        [KEPT_APART] Dieser Gast kann dem Raum nicht beitreten: Der Raum hat Gäste einer anderen Organisation, oder die Unternehmensrichtlinie erlaubt es nicht. Laden Sie den Gast in einen eigenen Raum ein.
        [NOT_ALLOWED] Dieser Gast wurde aus dem Raum entfernt. Bitten Sie einen Besitzer des Raums, ihn wieder hinzuzufügen.
       *[TOO_MANY] Sie haben die Höchstzahl betreuter Gäste erreicht. Bitten Sie jemanden aus Ihrem Team oder einen Operator, diesen Gast einzuladen.
    }
refused-guest-end-invalid = Die Unternehmensrichtlinie erlaubt dieses Datum nicht. Wählen Sie ein früheres, das in der Zukunft liegt.
refused-mailed-recently = Vor weniger als fünf Minuten wurde bereits eine E-Mail an diesen Gast angefordert. Versuchen Sie es später erneut oder erstellen Sie einen Link.
refused-not-sponsor = Sie dürfen laut Unternehmensrichtlinie keine Gäste einladen, oder Sie betreuen diesen Gast nicht. Wenden Sie sich an einen Operator.
refused-already-accepted = Die Einladung wurde bereits angenommen. Der Gast kann sich anmelden oder sein Passwort zurücksetzen.

## Delivering an invitation
guest-invitation = Einladung für { $name }
guest-link = Senden Sie diesen Link an { $name }. Er gilt einmal und ersetzt frühere Links.
guest-link-instead = Stattdessen Link erstellen
guest-email = { $state ->
        [sent] Die Einladung an { $email } ist unterwegs.
        [queued] Die E-Mail an { $email } wartet noch auf den Versand. Möglicherweise hat Ihr Unternehmen keinen E-Mail-Versand eingerichtet. Sie können warten oder einen Link erstellen, der die E-Mail ersetzt.
       *[sending] Die Einladung an { $email } wird gesendet …
    }

## The sponsor's guests
guests-title = Gäste
guests-text = Um einen Gast einzuladen, öffnen Sie die Details eines Raums und wählen Sie „Einladen“, dann „Gast einladen“.
guest-state = { $state ->
        [active] Aktiv
        [invited] Eingeladen
        [queued] E-Mail wartet
        [no-link] Keine gültige Einladung
       *[ended] Beendet
    }
guest-until = Zugang bis { $day }
guest-extend = Verlängern
guest-reactivate = Reaktivieren
guest-end = Jetzt beenden
guest-end-text = { $name } wird abgemeldet und kann sich nicht mehr anmelden. Die Nachrichten bleiben erhalten. Sie können das Konto später reaktivieren.
guest-send-again = E-Mail erneut senden
guest-new-link = Neuen Link kopieren

## Requests for room access
access-title = Genehmigung für { $name } anfragen
access-text = Laut Unternehmensrichtlinie ist eine Genehmigung nötig, bevor { $name } diesem Raum beitreten kann.
access-approvers = Zuständig für die Genehmigung: { $names }.
access-reason-text = Nennen Sie den Raum und den Kunden. Wer genehmigt, ist vielleicht nicht in diesem Raum.
access-history = Frühere Nachrichten einschließen
access-history-text = Andernfalls sind nur Nachrichten ab dem Beitritt sichtbar.
access-history-unshared = Der Verlauf dieses Raums ist nicht freigegeben. Die Auswahl wirkt nur, wenn ein Besitzer vor der Genehmigung „Verlauf freigeben“ wählt.
access-requested = Anfrage gesendet. { $name } wird nach der Genehmigung hinzugefügt. Den Status finden Sie unter „Kontakte“.
access-ask = { $who } möchte { $whom } zu { $room } hinzufügen
access-other-room = einem Raum ohne Ihre Mitgliedschaft
access-with-history = Einschließlich früherer Nachrichten
access-approve-from-now = Ohne Verlauf genehmigen
