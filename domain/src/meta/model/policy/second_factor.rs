//! The users for whom a password is not enough to sign in.

/// Bits in the policy's flags.
const OPERATORS: u8 = 16;
const GUESTS: u8 = 32;
const EVERYBODY: u8 = 64;

/// Who needs a second factor or a passkey.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct SecondFactor {
    /// Operators and records officers.
    pub operators: bool,
    pub guests: bool,
    pub everybody: bool,
}

impl SecondFactor {
    pub const fn applies(self, is_operator: bool, is_guest: bool) -> bool {
        self.everybody || (self.operators && is_operator) || (self.guests && is_guest)
    }

    pub(super) fn flags(self) -> u8 {
        (u8::from(self.operators) * OPERATORS)
            | (u8::from(self.guests) * GUESTS)
            | (u8::from(self.everybody) * EVERYBODY)
    }

    pub(super) const fn from_flags(flags: u8) -> Self {
        Self { operators: flags & OPERATORS != 0, guests: flags & GUESTS != 0, everybody: flags & EVERYBODY != 0 }
    }
}
