//! The `settings!` macro. Each line of a table defines a setting's flag, environment variable, file key, default, help
//! text, and row in docs/operate/settings.md.

use std::marker::PhantomData;
use std::path::PathBuf;

use clap::builder::ValueParser;
use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches, value_parser};
use hansard_router::{Hidden, Rates};
use hansard_runtime::config::{Key, Kind};
use serde::{Serialize, Serializer};
use serde_json::{Map, Value};

/// The definition of one setting.
#[derive(Debug)]
pub(crate) struct Setting {
    /// The setting's name in the settings file, and the kind of its value.
    pub(crate) key: Key,
    /// The placeholder for the value in help, such as `HOST:PORT`.
    pub(crate) value: &'static str,
    /// The default, in the syntax of an environment variable. It is empty if there is no default, or if the help text
    /// describes the default.
    pub(crate) default: &'static str,
    pub(crate) help: &'static str,
}

/// The settings table of a server or worker.
pub(crate) trait Table {
    /// All settings, in the order in which help and the manual show them.
    const SETTINGS: &'static [Setting];

    /// The new and the original name of each renamed setting. Input accepts both, and help shows the new one. Output
    /// keeps the original, because programs read it.
    const RENAMED: &'static [(&'static str, &'static str)];

    /// Returns the new name of a setting, if it was renamed.
    fn new_name(setting: &Setting) -> Option<&'static str> {
        Self::RENAMED.iter().find(|(_, old)| *old == setting.key.name).map(|(new, _)| *new)
    }

    /// Returns the names and kinds that the configuration loader accepts.
    fn keys() -> Vec<Key> {
        Self::SETTINGS.iter().map(|setting| setting.key).collect()
    }
}

/// A Rust type that a setting can have.
pub(crate) trait SettingType {
    /// Determines how a value of this type is parsed.
    const KIND: Kind;

    /// Parses the default column of a table.
    fn parse_default(text: &str) -> Self;
}

/// Defines a settings table, with one line per setting: `name: type, "VALUE", "default", "help";`.
///
/// An optional `renamed` block has lines `new_name: formerly, "name";`. They begin like the other lines, so that the
/// scripts in `deploy/` accept both names.
macro_rules! settings {
    (
        $(#[$doc:meta])*
        $visible:vis $table:ident { $($name:ident: $form:ty, $value:literal, $default:literal, $help:expr;)* }
        $(renamed { $($new:ident: formerly, $old:literal;)* })?
    ) => {
        $(#[$doc])*
        #[derive(Debug, serde::Serialize, serde::Deserialize)]
        #[serde(deny_unknown_fields, default)]
        $visible struct $table {
            $(pub(crate) $name: $form,)*
        }

        impl $crate::settings::table::Table for $table {
            const SETTINGS: &'static [$crate::settings::table::Setting] = &[$($crate::settings::table::Setting {
                key: hansard_runtime::config::Key::new(
                    stringify!($name),
                    <$form as $crate::settings::table::SettingType>::KIND,
                ),
                value: $value,
                default: $default,
                help: $help,
            },)*];
            const RENAMED: &'static [(&'static str, &'static str)] = &[$($((stringify!($new), $old),)*)?];
        }

        impl Default for $table {
            fn default() -> Self {
                Self { $($name: $crate::settings::table::SettingType::parse_default($default),)* }
            }
        }
    };
}
pub(crate) use settings;

macro_rules! setting_types {
    ($($form:ty => $kind:ident, $default:expr;)*) => {
        $(impl SettingType for $form {
            const KIND: Kind = Kind::$kind;

            fn parse_default(text: &str) -> Self {
                let parse: fn(&str) -> Self = $default;
                parse(text)
            }
        })*
    };
}

setting_types! {
    String => Text, |text| text.to_owned();
    PathBuf => Text, |text| text.into();
    u32 => Number, number;
    u64 => Number, number;
    usize => Number, number;
    bool => Flag, |text| text == "true";
    Vec<String> => List, |text| text.split(',').filter(|item| !item.is_empty()).map(str::to_owned).collect();
    Hidden => Secret, |_| Hidden::default();
    Rates => Table, |_| Rates::default();
}

impl<T: SettingType> SettingType for Option<T> {
    const KIND: Kind = T::KIND;

    fn parse_default(_text: &str) -> Self {
        None
    }
}

fn number<T: std::str::FromStr>(text: &str) -> T {
    text.parse().unwrap_or_else(|_| panic!("{text:?} is not a number"))
}

impl Setting {
    /// Returns the setting's flag, without the leading dashes. Tables have no flag. Secrets have none either, because
    /// every user of a machine can see a process's flags.
    pub(crate) fn flag(&self) -> Option<String> {
        let has_flag = !matches!(self.key.kind, Kind::Secret | Kind::Table);
        has_flag.then(|| self.key.name.replace('_', "-"))
    }

    fn argument(&self, new_name: Option<&str>) -> Option<Arg> {
        let long: &'static str = self.flag()?.leak();
        let help = match self.default {
            "" => self.help.to_owned(),
            default => format!("{} [default: {default}]", self.help),
        };
        let argument = Arg::new(self.key.name).value_name(self.value).help(help);
        let argument = match new_name {
            Some(name) => argument.long(&*name.replace('_', "-").leak()).alias(long),
            None => argument.long(long),
        };
        let parser: ValueParser = match self.key.kind {
            Kind::Number => value_parser!(u64).into(),
            Kind::Flag => value_parser!(bool),
            _ => value_parser!(String),
        };
        let argument = argument.value_parser(parser);
        Some(match self.key.kind {
            Kind::List => argument.value_delimiter(',').action(ArgAction::Append),
            Kind::Flag => argument.num_args(0..=1).default_missing_value("true"),
            _ => argument,
        })
    }

    fn given(&self, matches: &ArgMatches) -> Option<Value> {
        let name = self.key.name;
        match self.key.kind {
            Kind::Secret | Kind::Table => None,
            Kind::Number => matches.get_one::<u64>(name).map(|number| (*number).into()),
            Kind::Flag => matches.get_one::<bool>(name).map(|flag| (*flag).into()),
            Kind::Text => matches.get_one::<String>(name).map(|text| text.as_str().into()),
            Kind::List => matches.get_many::<String>(name).map(|items| items.cloned().collect()),
        }
    }
}

/// The settings that were given as command-line flags.
#[derive(Debug)]
pub(crate) struct Flags<T>(Map<String, Value>, PhantomData<T>);

impl<T: Table> FromArgMatches for Flags<T> {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let mut flags = Self(Map::new(), PhantomData);
        flags.update_from_arg_matches(matches)?;
        Ok(flags)
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        let given =
            T::SETTINGS.iter().filter_map(|setting| Some((setting.key.name.to_owned(), setting.given(matches)?)));
        self.0.extend(given);
        Ok(())
    }
}

impl<T: Table> Args for Flags<T> {
    fn augment_args(command: Command) -> Command {
        // A command can define a setting's flag itself, to give it another help text.
        let is_new = |setting: &&Setting| command.get_arguments().all(|argument| argument.get_id() != setting.key.name);
        let settings: Vec<_> = T::SETTINGS.iter().filter(is_new).collect();
        command.args(settings.into_iter().filter_map(|setting| setting.argument(T::new_name(setting))))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl<T> Serialize for Flags<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(serializer)
    }
}
