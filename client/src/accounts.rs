//! Calls about accounts: what people say of themselves, by what they come in, and acts of two people.

use std::time::{Duration, SystemTime};

use data_encoding::BASE64URL_NOPAD;
use hansard_proto::v1::{
    Absence, Act, AskActRequest, AskActResponse, BelieveTime, ConfirmActRequest, ConfirmActResponse, CreateBotRequest,
    CreateBotResponse, CreateInvitationRequest, CreateInvitationResponse, CreateTokenRequest, CreateTokenResponse,
    Credential, Deed, DigestSettings, EndCredentialRequest, EndCredentialResponse, FindPeopleRequest,
    FindPeopleResponse, GetAccountRequest, GetAccountResponse, InviteGuestRequest, InviteGuestResponse,
    ListActsRequest, ListActsResponse, ListCredentialsRequest, ListCredentialsResponse, ListGroupMembersRequest,
    ListGroupMembersResponse, ListGroupsRequest, ListGroupsResponse, Person, RefuseActRequest, RefuseActResponse,
    SetAbsenceRequest, SetAbsenceResponse, SetAccountEndRequest, SetAccountEndResponse, SetBotOwnerRequest,
    SetBotOwnerResponse, SetDigestRequest, SetDigestResponse, SetOfficer, SetOperator, SetPersonActiveRequest,
    SetPersonActiveResponse, SetProfileRequest, SetProfileResponse, SetSettingsRequest, SetSettingsResponse, deed,
};
use prost_types::Timestamp;
use sha2::{Digest, Sha256};

use crate::{Client, ClientError, dice, rooms::required};

/// A secret that only whoever made it has, and the credential that it is of.
#[derive(Debug, Clone)]
pub struct Issued {
    /// As a token or in a link.
    pub secret: String,
    /// What the server keeps.
    pub credential: Credential,
}

/// 32 random bytes as text, and their hash.
fn draw() -> (String, Vec<u8>) {
    let secret: [u8; 32] = dice::random();
    (format!("hansard_{}", BASE64URL_NOPAD.encode(&secret)), Sha256::digest(secret).to_vec())
}

pub(crate) fn in_time(life: Duration) -> Option<prost_types::Timestamp> {
    Some((SystemTime::now() + life).into())
}

impl Client {
    /// This person, with the settings that clients keep there.
    pub async fn account(&self) -> Result<GetAccountResponse, ClientError> {
        self.call("hansard.v1.AccountService/GetAccount", &GetAccountRequest {}, None).await
    }

    /// Keeps settings, JSON, for this person's clients; `revision` is that of those that were read. Returns the new one.
    pub async fn set_settings(&self, settings: &str, revision: u64) -> Result<u64, ClientError> {
        let request_id = self.request_id().to_string();
        let request = SetSettingsRequest { request_id, settings: settings.to_owned(), revision };
        let response: SetSettingsResponse =
            self.call("hansard.v1.AccountService/SetSettings", &request, Some(&request.request_id)).await?;
        Ok(response.revision)
    }

    /// Says whether and when this person is told by e-mail that something waits for them; by `None` it is as the company has it.
    pub async fn set_digest(&self, digest: Option<DigestSettings>) -> Result<(), ClientError> {
        let request = SetDigestRequest { request_id: self.request_id().to_string(), digest };
        let done: Result<SetDigestResponse, _> =
            self.call("hansard.v1.AccountService/SetDigest", &request, Some(&request.request_id)).await;
        done.map(drop)
    }

    /// People by the beginnings of words of their names, user names and addresses; `page_token` is empty for the first page.
    pub async fn find_people(
        &self,
        query: &str,
        page_size: i32,
        page_token: &str,
    ) -> Result<FindPeopleResponse, ClientError> {
        let request = FindPeopleRequest { query: query.to_owned(), page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.PersonService/FindPeople", &request, None).await
    }

    /// Says how this person can be reached, or, by `None`, that they are there again. It stays when all sessions end.
    pub async fn set_absence(&self, absence: Option<Absence>) -> Result<Person, ClientError> {
        let request = SetAbsenceRequest { request_id: self.request_id().to_string(), absence };
        let response: SetAbsenceResponse =
            self.call("hansard.v1.PersonService/SetAbsence", &request, Some(&request.request_id)).await?;
        required(response.person, "person")
    }

    /// Changes what this person says of themselves; the request's id is filled in.
    pub async fn set_profile(&self, profile: SetProfileRequest) -> Result<Person, ClientError> {
        let request = SetProfileRequest { request_id: self.request_id().to_string(), ..profile };
        let response: SetProfileResponse =
            self.call("hansard.v1.PersonService/SetProfile", &request, Some(&request.request_id)).await?;
        required(response.person, "person")
    }

    /// A page of groups.
    pub async fn groups(&self, page_size: i32, page_token: &str) -> Result<ListGroupsResponse, ClientError> {
        self.find_groups("", page_size, page_token).await
    }

    /// Groups by the beginnings of words of their names; `page_token` is empty for the first page.
    pub async fn find_groups(
        &self,
        query: &str,
        page_size: i32,
        page_token: &str,
    ) -> Result<ListGroupsResponse, ClientError> {
        let request = ListGroupsRequest { page_size, page_token: page_token.to_owned(), query: query.to_owned() };
        self.call("hansard.v1.PersonService/ListGroups", &request, None).await
    }

    /// A page of a group's members.
    pub async fn group_members(
        &self,
        group: &str,
        page_size: i32,
        page_token: &str,
    ) -> Result<ListGroupMembersResponse, ClientError> {
        let request = ListGroupMembersRequest { group: group.to_owned(), page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.PersonService/ListGroupMembers", &request, None).await
    }

    /// By what somebody comes in; an empty `person` is this one.
    pub async fn credentials(&self, person: &str) -> Result<Vec<Credential>, ClientError> {
        let request = ListCredentialsRequest { person: person.to_owned() };
        let response: ListCredentialsResponse =
            self.call("hansard.v1.AccountService/ListCredentials", &request, None).await?;
        Ok(response.credentials)
    }

    /// Makes a token for this person, or, if `person` is not empty, for a bot of theirs. The server never sees the secret.
    pub async fn create_token(
        &self,
        label: &str,
        scopes: &[String],
        life: Duration,
        person: &str,
    ) -> Result<Issued, ClientError> {
        let (secret, hash) = draw();
        let request = CreateTokenRequest {
            request_id: self.request_id().to_string(),
            secret_hash: hash.into(),
            label: label.to_owned(),
            expires: in_time(life),
            scopes: scopes.to_vec(),
            person: person.to_owned(),
        };
        let response: CreateTokenResponse =
            self.call("hansard.v1.AccountService/CreateToken", &request, Some(&request.request_id)).await?;
        Ok(Issued { secret, credential: required(response.credential, "credential")? })
    }

    /// Ends a credential, and the sessions that came by it.
    pub async fn end_credential(&self, id: &str) -> Result<(), ClientError> {
        let request = EndCredentialRequest { request_id: self.request_id().to_string(), id: id.to_owned() };
        let _: EndCredentialResponse =
            self.call("hansard.v1.AccountService/EndCredential", &request, Some(&request.request_id)).await?;
        Ok(())
    }

    /// Makes a bot that this person owns.
    pub async fn create_bot(&self, name: &str) -> Result<Person, ClientError> {
        let request = CreateBotRequest { request_id: self.request_id().to_string(), name: name.to_owned() };
        let response: CreateBotResponse =
            self.call("hansard.v1.AccountService/CreateBot", &request, Some(&request.request_id)).await?;
        required(response.person, "person")
    }

    /// For operators: gives a bot whose owner has left another owner, who is somebody else than this person.
    pub async fn set_bot_owner(&self, bot: &str, owner: &str) -> Result<Person, ClientError> {
        let request_id = self.request_id().to_string();
        let request = SetBotOwnerRequest { request_id, bot: bot.to_owned(), owner: owner.to_owned() };
        let response: SetBotOwnerResponse =
            self.call("hansard.v1.AccountService/SetBotOwner", &request, Some(&request.request_id)).await?;
        required(response.bot, "bot")
    }

    /// For operators: invites somebody; the request's id, secret and end are filled in. The secret goes into the link:
    /// `ROUTER/join#SECRET`.
    pub async fn create_invitation(
        &self,
        guest: CreateInvitationRequest,
        life: Duration,
    ) -> Result<Issued, ClientError> {
        let (secret, hash) = draw();
        let request_id = self.request_id().to_string();
        let request = CreateInvitationRequest { request_id, secret_hash: hash.into(), expires: in_time(life), ..guest };
        let response: CreateInvitationResponse =
            self.call("hansard.v1.AccountService/CreateInvitation", &request, Some(&request.request_id)).await?;
        Ok(Issued { secret, credential: required(response.credential, "credential")? })
    }

    /// The same for somebody new whose account is to end at a time.
    pub async fn invite_guest(
        &self,
        guest: CreateInvitationRequest,
        life: Duration,
        account_ends: Timestamp,
    ) -> Result<Issued, ClientError> {
        let (secret, hash) = draw();
        let id = self.request_id().to_string();
        let invitation = CreateInvitationRequest {
            request_id: id.clone(),
            secret_hash: hash.into(),
            expires: in_time(life),
            ..guest
        };
        let request = InviteGuestRequest { invitation: Some(invitation), account_ends: Some(account_ends) };
        let response: InviteGuestResponse =
            self.call("hansard.v1.OperatorService/InviteGuest", &request, Some(&id)).await?;
        Ok(Issued { secret, credential: required(response.credential, "credential")? })
    }

    /// For operators: says when somebody's account ends; none: never.
    pub async fn set_account_end(&self, person: &str, ends: Option<Timestamp>) -> Result<Person, ClientError> {
        let request =
            SetAccountEndRequest { request_id: self.request_id().to_string(), person: person.to_owned(), ends };
        let response: SetAccountEndResponse =
            self.call("hansard.v1.OperatorService/SetAccountEnd", &request, Some(&request.request_id)).await?;
        required(response.person, "person")
    }

    /// For operators: locks somebody out, or lets them in again.
    pub async fn set_person_active(&self, person: &str, active: bool) -> Result<Person, ClientError> {
        let request_id = self.request_id().to_string();
        let request = SetPersonActiveRequest { request_id, person: person.to_owned(), active };
        let response: SetPersonActiveResponse =
            self.call("hansard.v1.AccountService/SetPersonActive", &request, Some(&request.request_id)).await?;
        required(response.person, "person")
    }

    /// For operators: asks for somebody to get the operator's role, or to lose it. It waits for a second operator.
    pub async fn ask_operator(&self, person: &str, operator: bool) -> Result<Act, ClientError> {
        let set = SetOperator { person: person.to_owned(), operator };
        let what = Some(Deed { deed: Some(deed::Deed::SetOperator(set)) });
        let request = AskActRequest { request_id: self.request_id().to_string(), what };
        let response: AskActResponse =
            self.call("hansard.v1.AccountService/AskAct", &request, Some(&request.request_id)).await?;
        required(response.act, "act")
    }

    /// For operators: asks for somebody to become a records officer, or to be one no more. It waits for a second operator.
    pub async fn ask_officer(&self, person: &str, officer: bool) -> Result<Act, ClientError> {
        let set = SetOfficer { person: person.to_owned(), officer };
        let what = Some(Deed { deed: Some(deed::Deed::SetOfficer(set)) });
        let request = AskActRequest { request_id: self.request_id().to_string(), what };
        let response: AskActResponse =
            self.call("hansard.v1.AccountService/AskAct", &request, Some(&request.request_id)).await?;
        required(response.act, "act")
    }

    /// For operators: asks for the clocks to be believed, which say that time though the cluster does not believe it.
    pub async fn ask_to_believe_clocks(&self, time: prost_types::Timestamp) -> Result<Act, ClientError> {
        let what = Some(Deed { deed: Some(deed::Deed::BelieveTime(BelieveTime { time: Some(time) })) });
        let request = AskActRequest { request_id: self.request_id().to_string(), what };
        let response: AskActResponse =
            self.call("hansard.v1.AccountService/AskAct", &request, Some(&request.request_id)).await?;
        required(response.act, "act")
    }

    /// For operators: says yes to an act that another one asked for.
    pub async fn confirm_act(&self, id: &str) -> Result<Act, ClientError> {
        let request = ConfirmActRequest { request_id: self.request_id().to_string(), id: id.to_owned() };
        let response: ConfirmActResponse =
            self.call("hansard.v1.AccountService/ConfirmAct", &request, Some(&request.request_id)).await?;
        required(response.act, "act")
    }

    /// For operators: says no to an act.
    pub async fn refuse_act(&self, id: &str) -> Result<Act, ClientError> {
        let request = RefuseActRequest { request_id: self.request_id().to_string(), id: id.to_owned() };
        let response: RefuseActResponse =
            self.call("hansard.v1.AccountService/RefuseAct", &request, Some(&request.request_id)).await?;
        required(response.act, "act")
    }

    /// A page of acts of two people, the newest first.
    pub async fn acts(
        &self,
        only_open: bool,
        page_size: i32,
        page_token: &str,
    ) -> Result<ListActsResponse, ClientError> {
        let request = ListActsRequest { only_open, page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.AccountService/ListActs", &request, None).await
    }
}
