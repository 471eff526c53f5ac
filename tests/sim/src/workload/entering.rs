//! The setup before the faults: rooms are created, and all users enter them.

use std::time::Duration;

use hansard_client::{
    ClientError, RequestId,
    v1::{CreateRoomRequest, CreateRoomResponse, Visibility},
};
use tokio::time::sleep;

use super::Person;
use crate::{
    history::{Inner, Op},
    layout::{CLIENTS, PRIVATE_ROOM, ROOMS},
    trace::note,
};

impl Person {
    /// Creates this user's room, if they own one, joins the others, and waits until all users have done so.
    pub(super) async fn enter(&mut self) -> Result<(), ClientError> {
        let (index, person) = (self.index, self.client.person());
        self.history.with(|inner| inner.people.insert(index, person));
        if index < ROOMS {
            let room = self.create().await?;
            note(&format!("created room {room}"));
            self.history.with(|inner| inner.rooms.insert(index, room));
        }
        self.until(|inner| inner.rooms.len() == ROOMS && inner.people.len() == CLIENTS).await;
        self.rooms = self.history.with(|inner| inner.rooms.values().cloned().collect());
        for (at, room) in self.rooms.clone().into_iter().enumerate().filter(|(at, _)| *at != index) {
            if at != PRIVATE_ROOM {
                self.perform_with_retry(&room, Op::Join).await?;
            }
        }
        if index == PRIVATE_ROOM {
            let room = self.rooms[PRIVATE_ROOM].clone();
            for guest in (0..CLIENTS).filter(|guest| *guest != index) {
                self.perform_with_retry(&room, Op::Invite(guest)).await?;
            }
        }
        self.history.with(|inner| inner.entered += 1);
        self.until(|inner| inner.entered == CLIENTS).await;
        Ok(())
    }

    async fn create(&self) -> Result<String, ClientError> {
        let visibility = if self.index == PRIVATE_ROOM { Visibility::Private } else { Visibility::Public };
        let request = CreateRoomRequest {
            request_id: RequestId::fresh().to_string(),
            name: format!("room {}", self.index),
            topic: String::new(),
            visibility: visibility.into(),
        };
        let created: CreateRoomResponse = loop {
            match self.client.call("hansard.v1.RoomService/CreateRoom", &request, Some(&request.request_id)).await {
                Err(ClientError::Unknown { .. }) => {}
                other => break other?,
            }
        };
        Ok(created.room.expect("a created room has an id").id)
    }

    async fn until(&self, condition: impl Fn(&Inner) -> bool) {
        while !self.history.with(|inner| condition(inner)) {
            sleep(Duration::from_millis(50)).await;
        }
    }
}
