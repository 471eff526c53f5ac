//! Read handlers for pictures, custom groups and custom emoji. An item is visible only to callers who may see the user
//! who added it.

use hansard_domain::limits::MAX_PICTURES_AT_ONCE;
use hansard_domain::meta::identity::social::{self, CustomEmoji, CustomGroup, Picture, ProfileField};
use hansard_proto::{fields, reason, rpc::Status, v1};
use hansard_storage::ShardRows;

use super::{Read, ReadContext, next_token};
use crate::rpc::edge::identity::{
    people::{read_as, read_internal},
    visibility::Visibility,
};

impl Read for v1::GetPicturesRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::GetPicturesResponse, Status> {
        let count = self.people.len() + self.emoji.len();
        if count > MAX_PICTURES_AT_ONCE {
            let name = if self.people.is_empty() { "emoji" } else { "people" };
            return Err(fields::too_long(reason::TOO_MANY_ITEMS, name, count, MAX_PICTURES_AT_ONCE, "items").into());
        }
        let people = fields::people("people", &self.people)?;
        let query = move |rows: &ShardRows, visibility: &Visibility| {
            let mut pictures = Vec::new();
            for person in people {
                if visibility.sees(person)?
                    && let Some(found) = social::avatar(rows, person)?
                    && visibility.sees_picture(person, ProfileField::Avatar, &found)?
                {
                    pictures.push(picture(person.to_string(), found));
                }
            }
            for name in self.emoji {
                if let Some(emoji) = social::emoji(rows, &name)?
                    && !visibility.is_external()?
                    && visibility.sees(emoji.creator)?
                    && let Some(found) = social::emoji_picture(rows, &name)?
                    && visibility.sees_picture(emoji.creator, ProfileField::Emoji, &found)?
                {
                    pictures.push(picture(name, found));
                }
            }
            Ok(v1::GetPicturesResponse { pictures })
        };
        read_as(cx.node, cx.caller, query).await
    }
}

fn picture(of: String, picture: Picture) -> v1::Picture {
    v1::Picture {
        of,
        digest: picture.digest.to_string(),
        media_type: picture.media_type().to_owned(),
        data: picture.data.into(),
    }
}

impl Read for v1::ListCustomGroupsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListCustomGroupsResponse, Status> {
        let (size, after) = (fields::page_size(self.page_size)? as usize, fields::page_token(&self.page_token)?);
        let member = (!self.member.is_empty()).then(|| fields::person("member", &self.member)).transpose()?;
        let caller = cx.caller.person;
        let query = move |rows: &ShardRows, visibility: &Visibility| {
            let page = social::list_groups(rows, after, size, |group: &CustomGroup| match member {
                Some(member) if !group.members.contains(&member) || !visibility.sees(member)? => Ok(false),
                _ => visibility.sees(group.creator),
            })?;
            let next_page_token = next_token(&page.items, page.more, |(id, _)| id.to_string());
            let mut groups = Vec::with_capacity(page.items.len());
            for (id, CustomGroup { name, creator, members }) in page.items {
                groups.push(v1::CustomGroup {
                    id: id.to_string(),
                    members: u32::try_from(members.len()).unwrap_or(u32::MAX),
                    creator: creator.to_string(),
                    joined: members.contains(&caller),
                    shadowed: social::is_reserved(rows, &name)?,
                    name,
                });
            }
            Ok(v1::ListCustomGroupsResponse { groups, next_page_token })
        };
        Ok(read_internal(cx.node, cx.caller, query).await?.unwrap_or_default())
    }
}

impl Read for v1::ListEmojiRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListEmojiResponse, Status> {
        let size = fields::page_size(self.page_size)? as usize;
        let after = Some(self.page_token).filter(|token| !token.is_empty());
        if after.as_deref().is_some_and(|name| !social::is_handle(name)) {
            return Err(fields::bad_page_token().into());
        }
        let query = move |rows: &ShardRows, visibility: &Visibility| {
            let page = social::list_emoji(rows, after.as_deref(), size, |emoji| visibility.sees(emoji.creator))?;
            let next_page_token = next_token(&page.items, page.more, |emoji| emoji.name.clone());
            let to_wire = |CustomEmoji { name, creator, digest }| v1::CustomEmoji {
                name,
                creator: creator.to_string(),
                digest: digest.to_string(),
            };
            Ok(v1::ListEmojiResponse { emoji: page.items.into_iter().map(to_wire).collect(), next_page_token })
        };
        Ok(read_internal(cx.node, cx.caller, query).await?.unwrap_or_default())
    }
}
