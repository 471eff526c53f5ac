//! The macros that generate the `Action` type, its accessors and its encoding from the table in `action`.

/// Expands to the kind of entry that an action adds. Usable as an expression or a pattern.
macro_rules! entry {
    (nothing) => {
        None
    };
    ($kind:ident) => {
        Some(Kind::$kind)
    };
}

/// Expands to an action's stable number.
macro_rules! number {
    (nothing $number:tt) => {
        $number
    };
    ($kind:ident) => {
        Kind::$kind.number()
    };
}

/// Expands to the field that holds an action's room, user, target or visibility, or to `None`. Each field is passed
/// twice: as a name to match, and as the variable.
macro_rules! about {
    (room [$room:ident] $($rest:tt)*) => { Some($room) };
    (room [] room $room:ident $($rest:tt)*) => { $room };
    (person [$($room:ident)?] person $person:ident $($rest:tt)*) => { Some($person) };
    (person [$($room:ident)?] peer $peer:ident $($rest:tt)*) => { $peer };
    (target [$($room:ident)?] target $target:ident $($rest:tt)*) => { Some($target) };
    (visibility [$($room:ident)?] visibility $visibility:ident $($rest:tt)*) => { Some($visibility) };
    ($what:ident [$($room:ident)?] $other:ident $value:ident $($rest:tt)*) => { about!($what [$($room)?] $($rest)*) };
    ($what:ident [$($room:ident)?]) => { None };
}

macro_rules! actions {
    ($(
        $(#[$doc:meta])*
        $name:ident $(($room:ident))? { $($(#[$field_doc:meta])* $field:ident: $type:ty,)* }
            makes $kind:ident $(as $number:tt)?, takes $takes:expr, checks $checks:ident, since $level:expr;
    )*) => {
        /// The actions of a room shard.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub enum Action {
            $($(#[$doc])* $name {
                $(
                $room: RoomId,)?
                $($(#[$field_doc])* $field: $type,)*
            },)*
        }

        #[allow(unused_variables, reason = "each use needs only some of the fields")]
        impl Action {
            pub const EXAMPLES: &'static [Self] =
                &[$(Self::$name { $($room: Field::EXAMPLE,)? $($field: Field::EXAMPLE,)* },)*];

            /// The kind of entry that the action adds, if any.
            pub const fn kind(&self) -> Option<Kind> {
                match self {
                    $(Self::$name { .. } => entry!($kind),)*
                }
            }

            /// The action's stable number: that of its entry's kind, or a number above all kinds if it adds no entry.
            pub const fn number(&self) -> u16 {
                match self {
                    $(Self::$name { .. } => number!($kind $($number)?),)*
                }
            }

            /// The feature level that introduced the action.
            pub const fn level(&self) -> u64 {
                match *self {
                    $(Self::$name { $($room,)? $($field,)* } => $level,)*
                }
            }

            /// The content values that the action requires and allows.
            pub const fn takes(&self) -> Takes {
                use self::takes::*;
                match *self {
                    $(Self::$name { $($room,)? $($field,)* } => $takes,)*
                }
            }

            /// The checks that apply before the action is proposed.
            pub const fn checks(&self) -> &'static checks::Checks {
                match self {
                    $(Self::$name { .. } => &checks::$checks,)*
                }
            }

            /// The room that the action refers to.
            pub const fn room(&self) -> Option<RoomId> {
                match *self {
                    $(Self::$name { $($room,)? $($field,)* } => about!(room [$($room)?] $($field $field)*),)*
                }
            }

            /// The room in which the action runs. Most actions have one, and encode it before their other fields.
            pub const fn place(&self) -> Option<RoomId> {
                match *self {
                    $(Self::$name { $($room,)? .. } => about!(room [$($room)?]),)*
                }
            }

            /// The user that the action refers to, other than the actor.
            pub const fn person(&self) -> Option<PersonId> {
                match *self {
                    $(Self::$name { $($room,)? $($field,)* } => about!(person [$($room)?] $($field $field)*),)*
                }
            }

            /// The seq that the action refers to.
            pub const fn target(&self) -> Option<u64> {
                match *self {
                    $(Self::$name { $($room,)? $($field,)* } => about!(target [$($room)?] $($field $field)*),)*
                }
            }

            /// The room visibility that the action sets.
            pub const fn visibility(&self) -> Option<Visibility> {
                match *self {
                    $(Self::$name { $($room,)? $($field,)* } => about!(visibility [$($room)?] $($field $field)*),)*
                }
            }

            /// Appends the fields other than the number and the room. A retry must have the same fields.
            pub(crate) fn encode_fields(&self, out: &mut Vec<u8>) {
                match self {
                    $(Self::$name { $($field,)* .. } => { $($field.put(out);)* })*
                }
            }

            /// Decodes an action. `room` is the previous command's room, if this command shares it.
            pub(crate) fn decode_from(room: Option<RoomId>, r: &mut Reader<'_>) -> Result<Self, CodecError> {
                let read_room = |r: &mut Reader<'_>| room.map_or_else(|| Field::read(r), Ok);
                let number = r.u16()?;
                let kind = match number {
                    MARK_READ.. => None,
                    number => Some(Kind::from_number(number).ok_or(r.malformed())?),
                };
                Ok(match kind {
                    $(entry!($kind) $(if number == $number)? => Self::$name { $($room: read_room(r)?,)? $($field: Field::read(r)?,)* },)*
                    _ => return Err(r.malformed()),
                })
            }
        }
    };
}

pub(super) use {about, actions, entry, number};
