passkey-there = Sie haben bereits einen Passkey auf diesem Gerät.
no-passkey = Kein Passkey ausgewählt. Versuchen Sie es erneut oder wählen Sie eine andere Anmeldemethode.
