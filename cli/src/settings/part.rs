//! The type of the `part` setting of workers.

use hansard_domain::part::Part;
use hansard_runtime::config::Kind;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use super::table::SettingType;

/// A [`Part`], written as `i/n`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PartSetting(pub(crate) Part);

impl SettingType for PartSetting {
    const KIND: Kind = Kind::Text;

    fn parse_default(text: &str) -> Self {
        Self(text.parse().expect("the default is a valid part"))
    }
}

impl Serialize for PartSetting {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for PartSetting {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map(Self).map_err(de::Error::custom)
    }
}
