totp-enter = Enter the code from your authenticator app, or one of your recovery codes.
totp-set-up = Scan this QR code with an authenticator app, or type the key into it. Then enter the code that the app shows.
totp-qr = QR code for an authenticator app
totp-code = Code
totp-verify = Verify
totp-wrong = This code is wrong or was already used. Wait for the next code, and check your device's clock.
totp-recovery = Keep these recovery codes in a safe place. If you lose the app, each one works once instead of a code. They won't be shown again.
totp-saved = I have saved the codes
