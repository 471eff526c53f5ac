//! The macros that make the type `Action`, its accessors and its bytes of the table in `action`.

/// The kind of entry that an action makes, as expression and as pattern.
macro_rules! entry {
    (nothing) => {
        None
    };
    ($kind:ident) => {
        Some(Kind::$kind)
    };
}

/// Its stable number.
macro_rules! number {
    (nothing $number:ident) => {
        $number
    };
    ($kind:ident) => {
        Kind::$kind.number()
    };
}

/// The field that says the room, the person or the seq that an action is about, if it has one. Fields come as pairs: a
/// name to compare, and the variable.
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
            makes $kind:ident $(as $number:ident)?, takes $takes:expr, since $level:expr;
    )*) => {
        /// The actions of a room shard.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub enum Action {
            $($(#[$doc])* $name {
                $(/// The room.
                $room: RoomId,)?
                $($(#[$field_doc])* $field: $type,)*
            },)*
        }

        #[allow(unused_variables, reason = "each use needs only some of the fields")]
        impl Action {
            /// One of each.
            pub const EXAMPLES: &'static [Self] =
                &[$(Self::$name { $($room: Field::EXAMPLE,)? $($field: Field::EXAMPLE,)* },)*];

            /// The kind of entry that it makes.
            pub const fn kind(&self) -> Option<Kind> {
                match self {
                    $(Self::$name { .. } => entry!($kind),)*
                }
            }

            /// Its stable number: that of the kind of entry that it makes, or one above them.
            pub const fn number(&self) -> u16 {
                match self {
                    $(Self::$name { .. } => number!($kind $($number)?),)*
                }
            }

            /// The feature level that brought it.
            pub const fn level(&self) -> u64 {
                match *self {
                    $(Self::$name { $($room,)? $($field,)* } => $level,)*
                }
            }

            /// The content that it takes.
            pub const fn takes(&self) -> Takes {
                match *self {
                    $(Self::$name { $($room,)? $($field,)* } => $takes,)*
                }
            }

            /// The room that it is about.
            pub const fn room(&self) -> Option<RoomId> {
                match *self {
                    $(Self::$name { $($room,)? $($field,)* } => about!(room [$($room)?] $($field $field)*),)*
                }
            }

            /// The room that it is done in: most actions have one, and say it before their other fields.
            pub const fn place(&self) -> Option<RoomId> {
                match *self {
                    $(Self::$name { $($room,)? .. } => about!(room [$($room)?]),)*
                }
            }

            /// The person whom it is about, besides the actor.
            pub const fn person(&self) -> Option<PersonId> {
                match *self {
                    $(Self::$name { $($room,)? $($field,)* } => about!(person [$($room)?] $($field $field)*),)*
                }
            }

            /// The seq that it is about.
            pub const fn target(&self) -> Option<u64> {
                match *self {
                    $(Self::$name { $($room,)? $($field,)* } => about!(target [$($room)?] $($field $field)*),)*
                }
            }

            /// The visibility that it gives.
            pub const fn visibility(&self) -> Option<Visibility> {
                match *self {
                    $(Self::$name { $($room,)? $($field,)* } => about!(visibility [$($room)?] $($field $field)*),)*
                }
            }

            /// The fields besides number and room: what must be the same when a request id comes again.
            pub(crate) fn encode_fields(&self, out: &mut Vec<u8>) {
                match self {
                    $(Self::$name { $($field,)* .. } => { $($field.put(out);)* })*
                }
            }

            /// `room`: that of the command before, if it is this one's too.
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
