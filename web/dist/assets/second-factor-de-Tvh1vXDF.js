var e=`totp-enter = Geben Sie den Code aus Ihrer Authenticator-App oder einen Ihrer Wiederherstellungscodes ein.
totp-set-up = Scannen Sie diesen QR-Code mit einer Authenticator-App, oder tippen Sie dort den Schlüssel ein. Geben Sie dann den Code ein, den die App anzeigt.
totp-qr = QR-Code für eine Authenticator-App
totp-code = Code
totp-verify = Bestätigen
totp-wrong = Dieser Code ist falsch oder wurde schon verwendet. Warten Sie auf den nächsten Code, und prüfen Sie die Uhr Ihres Geräts.
totp-recovery = Bewahren Sie diese Wiederherstellungscodes sicher auf. Wenn Sie die App verlieren, ersetzt jeder davon einmal einen Code. Sie werden nicht noch einmal angezeigt.
totp-saved = Ich habe die Codes gespeichert
`;export{e as default};