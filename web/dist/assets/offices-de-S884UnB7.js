var e=`this-office = Dieser Standort
office-alone = { $office } ist seit { $since } isoliert. Bis die Verbindung wieder steht, werden neue Nachrichten nur an diesem Standort gespeichert oder warten auf den Versand. Seine Räume bleiben längstens bis { $until } verfügbar.

away-at-home = { $kind ->
        [talk] Diese Unterhaltung wird am Standort { $home } gehostet, der gerade nicht erreichbar ist.
       *[room] { $room } wird am Standort { $home } gehostet, der gerade nicht erreichbar ist.
    }
room-away = { $kind ->
        [talk] Diese Unterhaltung ist erst wieder verfügbar, wenn die anderen Standorte erreichbar sind.
       *[room] { $room } ist erst wieder verfügbar, wenn die anderen Standorte erreichbar sind.
    }
room-as-of = Sie sehen den Stand von { $time }.
away-waits = Neue Nachrichten werden gesendet, sobald die Verbindung wiederhergestellt ist.
talk-on-here = Im Ausweichraum fortsetzen

branch = Dieser Ausweichraum wurde erstellt, als ein Standort den ursprünglichen Raum nicht erreichen konnte.
branch-of = { $away ->
        [yes] Dies ist ein Ausweichraum für den nicht erreichbaren Raum { $room }. Dessen Mitglieder können hier mitlesen.
       *[no] Dies ist ein Ausweichraum für den Raum { $room }, der wieder erreichbar ist.
    }
to-origin = Zu { $room }
open-branch = Ausweichraum öffnen
branch-event = { $kind ->
        [room_created] { $who } hat diesen Ausweichraum erstellt
        [branch_linked] Während dieser Raum nicht erreichbar war, wurde die Unterhaltung in { $name } fortgesetzt.
        [branch_rejoined] Verbindung wiederhergestellt
        [removed] { $whom } ist nicht mehr in diesem Ausweichraum
        [closed] Dieser Ausweichraum wurde zusammen mit dem ursprünglichen Raum geschlossen
       *[other] { $who }: { $kind }
    }

at-home = Gehostet in { $home }
confined-to = Nur in { $sites } gespeichert
no-home = Standortübergreifend
no-home-text = Empfohlen für Mitglieder an mehreren Standorten. Andernfalls wird der Raum an Ihrem Standort ({ $office }) gehostet. Dort ist er am schnellsten und funktioniert auch ohne Verbindung zu anderen Standorten.

refused-office-alone = Ihr Standort ist isoliert. Versuchen Sie es erneut, sobald die anderen Standorte erreichbar sind.
refused-out-of-reach = Dieser Raum ist nicht erreichbar, und Ihr Standort hat keine Kopie. Versuchen Sie es erneut, sobald die Verbindung wiederhergestellt ist.
refused-home-reachable = Der ursprüngliche Raum ist wieder erreichbar. Setzen Sie die Unterhaltung dort fort.
refused-no-home-shard = Dieser Standort ist nicht für eigene Räume eingerichtet.
refused-branch-room = Ein Ausweichraum übernimmt die Mitglieder des ursprünglichen Raums. Verwalten Sie die Mitglieder dort.

## Isolation und Failover
provisional-full = Dieser Browser kann keine weiteren Nachrichten als Sicherungskopie aufbewahren.
restored-office = Nachrichten, die am Standort { $office } zwischen { $since } und { $until } geschrieben wurden, sind möglicherweise verloren.
restored-room = Dieser Raum wurde aus einer älteren Kopie wiederhergestellt. Später geschriebene Nachrichten sind möglicherweise verloren.
restored-owner = Bitte prüfen Sie die Mitglieder Ihres Raums. Wurden in dieser Zeit Mitglieder entfernt oder Nachrichten gelöscht, wiederholen Sie das.
restored-members = Mitglieder prüfen
unreached-title = Diese Änderung gilt eventuell noch nicht überall
unreached-office = Der Standort { $office } hat diese Änderung nicht erhalten. { $until ->
        [none] Er kann den bisherigen Zugriff erlauben, bis die Verbindung wieder steht.
       *[other] Er kann den bisherigen Zugriff erlauben, bis die Verbindung wieder steht, längstens bis { $until }.
    }
unreached-unknown = Die Änderung ist gespeichert. Hansard konnte aber nicht prüfen, ob alle Standorte sie erhalten haben.
unreached-advice = Um eine Person dort sofort auszuschließen, bitten Sie einen Operator an diesem Standort, das Konto zu sperren oder dessen Tokens zu widerrufen.
`;export{e as default};