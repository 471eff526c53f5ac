//! Calls for the policy and for contacts, which define who may communicate with whom.

use std::time::{Duration, SystemTime};

use hansard_proto::v1::{
    Act, AllowContactRequest, AllowContactResponse, AllowRoomAccessRequest, AllowRoomAccessResponse, AskContactRequest,
    AskContactResponse, CheckPolicyRequest, CheckPolicyResponse, EndContactRequest, EndContactResponse,
    ExplainPolicyRequest, ExplainPolicyResponse, GetPolicyRequest, GetPolicyResponse, ListContactsRequest,
    ListContactsResponse, Person, ProposePolicyRequest, ProposePolicyResponse, RefuseContactRequest,
    RefuseContactResponse, SetPersonZoneRequest, SetPersonZoneResponse, Zone,
};

use crate::accounts::expiry_after;
use crate::{Client, ClientError, rooms::required};

impl Client {
    /// For operators: returns a version of the policy. Version 0 means the active policy.
    pub async fn policy(&self, version: u64) -> Result<GetPolicyResponse, ClientError> {
        self.call("hansard.v1.PolicyService/GetPolicy", &GetPolicyRequest { version }, None).await
    }

    /// For operators: proposes a policy, given as TOML. It becomes active when a second operator approves.
    pub async fn propose_policy(&self, text: &str) -> Result<Act, ClientError> {
        let request = ProposePolicyRequest { request_id: self.request_id().to_string(), text: text.to_owned() };
        let response: ProposePolicyResponse =
            self.call("hansard.v1.PolicyService/ProposePolicy", &request, Some(&request.request_id)).await?;
        required(response.act, "act")
    }

    /// For operators: returns a page of the rooms that a policy would split. An empty `text` means the active policy.
    pub async fn check_policy(&self, text: &str, page_token: &str) -> Result<CheckPolicyResponse, ClientError> {
        let request = CheckPolicyRequest { text: text.to_owned(), page_token: page_token.to_owned() };
        self.call("hansard.v1.PolicyService/CheckPolicy", &request, None).await
    }

    /// Explains whether two users may communicate. An empty `other` means the current user, and `at` defaults to now.
    pub async fn explain_policy(
        &self,
        person: &str,
        other: &str,
        at: Option<SystemTime>,
    ) -> Result<ExplainPolicyResponse, ClientError> {
        let request =
            ExplainPolicyRequest { person: person.to_owned(), other: other.to_owned(), at: at.map(Into::into) };
        self.call("hansard.v1.PolicyService/ExplainPolicy", &request, None).await
    }

    /// Requests a contact with the user who has this name. The response does not reveal whether that user exists.
    pub async fn ask_contact(&self, name: &str, reason: &str) -> Result<(), ClientError> {
        let request_id = self.request_id().to_string();
        let request = AskContactRequest { request_id, name: name.to_owned(), reason: reason.to_owned() };
        let _: AskContactResponse =
            self.call("hansard.v1.PolicyService/AskContact", &request, Some(&request.request_id)).await?;
        Ok(())
    }

    /// Returns a page of the current user's contacts and contact requests. Contact approvers can set `all` to list
    /// those of all users.
    pub async fn contacts(&self, all: bool, page_token: &str) -> Result<ListContactsResponse, ClientError> {
        let request = ListContactsRequest { all, page_token: page_token.to_owned() };
        self.call("hansard.v1.PolicyService/ListContacts", &request, None).await
    }

    /// For contact approvers: lets two users communicate for `life`, or by default for as long as the policy specifies.
    /// `ask` identifies the contact request that this approves, and is empty if there is none.
    pub async fn allow_contact(
        &self,
        person: &str,
        other: &str,
        life: Option<Duration>,
        ask: &str,
    ) -> Result<(), ClientError> {
        let request = AllowContactRequest {
            request_id: self.request_id().to_string(),
            person: person.to_owned(),
            other: other.to_owned(),
            until: life.and_then(expiry_after),
            ask: ask.to_owned(),
            ..AllowContactRequest::default()
        };
        let _: AllowContactResponse =
            self.call("hansard.v1.PolicyService/AllowContact", &request, Some(&request.request_id)).await?;
        Ok(())
    }

    /// For contact approvers: lets a user be in a room with any of its members for `life`, or by default for as long as
    /// the policy specifies.
    pub async fn allow_in_room(&self, person: &str, room: &str, life: Option<Duration>) -> Result<(), ClientError> {
        let request = AllowContactRequest {
            request_id: self.request_id().to_string(),
            person: person.to_owned(),
            room: room.to_owned(),
            until: life.and_then(expiry_after),
            ..AllowContactRequest::default()
        };
        let _: AllowContactResponse =
            self.call("hansard.v1.PolicyService/AllowContact", &request, Some(&request.request_id)).await?;
        Ok(())
    }

    /// For contact approvers: approves request number `ask` to add a user to a room. The user is then invited in the
    /// requester's name.
    pub async fn allow_room_access(
        &self,
        ask: &str,
        (person, room): (&str, &str),
        with_history: bool,
        life: Option<Duration>,
    ) -> Result<(), ClientError> {
        let request = AllowRoomAccessRequest {
            request_id: self.request_id().to_string(),
            ask: ask.to_owned(),
            room: room.to_owned(),
            person: person.to_owned(),
            with_history,
            until: life.and_then(expiry_after),
        };
        let _: AllowRoomAccessResponse =
            self.call("hansard.v1.PolicyService/AllowRoomAccess", &request, Some(&request.request_id)).await?;
        Ok(())
    }

    /// For contact approvers: rejects a contact request.
    pub async fn refuse_contact(&self, ask: &str) -> Result<(), ClientError> {
        let request = RefuseContactRequest { request_id: self.request_id().to_string(), ask: ask.to_owned() };
        let _: RefuseContactResponse =
            self.call("hansard.v1.PolicyService/RefuseContact", &request, Some(&request.request_id)).await?;
        Ok(())
    }

    /// Ends a contact. An empty `other` means the current user.
    pub async fn end_contact(&self, person: &str, other: &str) -> Result<(), ClientError> {
        let request_id = self.request_id().to_string();
        let request = EndContactRequest { request_id, person: person.to_owned(), other: other.to_owned() };
        let _: EndContactResponse =
            self.call("hansard.v1.PolicyService/EndContact", &request, Some(&request.request_id)).await?;
        Ok(())
    }

    /// For operators: sets a user's zone.
    pub async fn set_person_zone(&self, person: &str, zone: Zone) -> Result<Person, ClientError> {
        required(self.move_person(person, zone).await?.person, "person")
    }

    /// Like [`Client::set_person_zone`], but also returns the policy rules that start or stop applying to the user.
    pub async fn move_person(&self, person: &str, zone: Zone) -> Result<SetPersonZoneResponse, ClientError> {
        let request_id = self.request_id().to_string();
        let request = SetPersonZoneRequest { request_id, person: person.to_owned(), zone: zone.into() };
        self.call("hansard.v1.AccountService/SetPersonZone", &request, Some(&request.request_id)).await
    }
}
