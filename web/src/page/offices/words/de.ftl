this-office = Dieser Standort
office-alone = { $office } ist seit { $since } isoliert. Bis die Verbindung wieder steht, werden neue Nachrichten nur an diesem Standort gespeichert oder warten auf den Versand. Seine Räume bleiben längstens bis { $until } verfügbar.

away-at-home = { $kind ->
        [talk] Dieses Gespräch liegt in { $home }, das gerade nicht erreichbar ist.
       *[room] { $room } liegt in { $home }, das gerade nicht erreichbar ist.
    }
room-away = { $kind ->
        [talk] Dieses Gespräch braucht die anderen Standorte, die gerade nicht erreichbar sind.
       *[room] { $room } braucht die anderen Standorte, die gerade nicht erreichbar sind.
    }
room-as-of = Sie sehen den Stand von { $time }.
away-waits = Was Sie unten schreiben, geht hinaus, sobald die Leitung wieder steht.
talk-on-here = Hier weiterreden

branch = Dies ist ein Zweig eines Raums, den ein Standort nicht erreichen konnte.
branch-of = { $away ->
        [yes] Ein Zweig von { $room }, das gerade nicht erreichbar ist. Dessen Mitglieder können auch hier mitlesen.
       *[no] Ein Zweig von { $room }, das wieder erreichbar ist.
    }
to-origin = Zu { $room }
open-branch = Zweig öffnen
branch-event = { $kind ->
        [room_created] { $who } hat diesen Zweig eröffnet
        [branch_linked] Während dieser Raum nicht erreichbar war, ging das Gespräch in { $name } weiter.
        [branch_rejoined] Die Leitung steht wieder
        [removed] { $whom } ist nicht mehr in diesem Zweig
        [closed] Dieser Zweig wurde mit dem Raum geschlossen, von dem er abzweigt
       *[other] { $who }: { $kind }
    }

at-home = Zu Hause in { $home }
no-home = Für die ganze Firma
no-home-text = Für Leute mehrerer Standorte. Sonst liegt der Raum hier ({ $office }), wo er am schnellsten ist und auch ohne Leitung zu den anderen geht.

refused-office-alone = Dafür braucht es die anderen Standorte, die gerade nicht erreichbar sind.
refused-out-of-reach = Dieser Raum ist nicht erreichbar, und hier gibt es keine Kopie. Er kommt mit der Leitung zurück.
refused-home-reachable = Der Raum ist wieder erreichbar: Schreiben Sie dort weiter.
refused-no-home-shard = Dieser Standort kann keine eigenen Räume halten.
refused-branch-room = Ein Zweig hat die Mitglieder des Raums, von dem er abzweigt: Ändern Sie sie dort.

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
unreached-advice = Um eine Person dort sofort auszuschließen, bitten Sie die Verwaltung an diesem Standort, sie zu sperren oder ihre Tokens zu widerrufen.
