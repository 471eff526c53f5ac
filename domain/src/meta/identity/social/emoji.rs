//! Custom emoji. Their pictures are in a separate table, so that listing emoji does not read the pictures.

use super::usage::{may_manage, update_usage, usage};
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::limits::{MAX_EMOJI, MAX_EMOJI_A_PERSON};
use crate::meta::context::{Checked, Cx};
use crate::meta::model::encoding::encode;
use crate::meta::model::social::{CustomEmoji, Picture, name_key};
use crate::meta::rows::emoji_periods::record_emoji;
use crate::meta::rows::encoding::get;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::Table;

pub(in crate::meta) fn add(cx: &mut Cx<'_, '_>, name: &str, picture: &Picture) -> Checked {
    let (key, creator) = (name_key(name), cx.actor);
    if cx.stage.get(Table::Emoji, &key)?.is_some() {
        return Ok(Err(Refusal::NameTaken));
    }
    if usage(cx, creator)?.emoji >= MAX_EMOJI_A_PERSON || usage(cx, PersonId::SYSTEM)?.emoji >= MAX_EMOJI {
        return Ok(Err(Refusal::TooManyEmoji));
    }
    let emoji = CustomEmoji { name: name.to_owned(), creator, digest: picture.digest };
    cx.stage.put(Table::Emoji, &key, Some(encode(&emoji)));
    cx.stage.put(Table::EmojiPicture, &key, Some(encode(picture)));
    record_emoji(cx, (creator, name, picture.digest.to_string().as_str()), true)?;
    update_usage(cx, creator, |usage| usage.emoji += 1).map(Ok)
}

pub(in crate::meta) fn remove(cx: &mut Cx<'_, '_>, name: &str) -> Checked {
    let key = name_key(name);
    let Some(emoji) = get::<CustomEmoji>(cx.stage, Table::Emoji, &key)? else { return Ok(Err(Refusal::EmojiUnknown)) };
    if !may_manage(cx, emoji.creator) {
        return Ok(Err(Refusal::NotCreator));
    }
    delete(cx, &emoji).map(Ok)
}

pub(in crate::meta) fn delete(cx: &mut Cx<'_, '_>, emoji: &CustomEmoji) -> Result<(), ReadFailed> {
    let key = name_key(&emoji.name);
    cx.stage.put(Table::Emoji, &key, None);
    cx.stage.put(Table::EmojiPicture, &key, None);
    record_emoji(cx, (emoji.creator, emoji.name.as_str(), emoji.digest.to_string().as_str()), false)?;
    update_usage(cx, emoji.creator, |usage| usage.emoji -= 1)
}
