//! Account calls: profiles, settings, credentials and approval requests.

use std::time::{Duration, SystemTime};

use data_encoding::BASE64URL_NOPAD;
use hansard_proto::v1::{
    Absence, Act, AskActRequest, AskActResponse, BelieveTime, ConfirmActRequest, ConfirmActResponse, CreateBotRequest,
    CreateBotResponse, CreateInvitationRequest, CreateInvitationResponse, CreateTokenRequest, CreateTokenResponse,
    Credential, Deed, DigestSettings, EndCredentialRequest, EndCredentialResponse, FindPeopleRequest,
    FindPeopleResponse, GetAccountRequest, GetAccountResponse, InviteByEmailRequest, InviteByEmailResponse,
    InviteGuestRequest, InviteGuestResponse, ListActsRequest, ListActsResponse, ListCredentialsRequest,
    ListCredentialsResponse, ListGroupMembersRequest, ListGroupMembersResponse, ListGroupsRequest, ListGroupsResponse,
    OffboardPersonRequest, OffboardPersonResponse, Person, PersonStatus, RefuseActRequest, RefuseActResponse,
    SetAbsenceRequest, SetAbsenceResponse, SetAccountEndRequest, SetAccountEndResponse, SetBotOwnerRequest,
    SetBotOwnerResponse, SetDigestRequest, SetDigestResponse, SetOfficer, SetOperator, SetPersonActiveRequest,
    SetPersonActiveResponse, SetProfileRequest, SetProfileResponse, SetSettingsRequest, SetSettingsResponse,
    SetStatusRequest, SetStatusResponse, deed,
};
use prost_types::Timestamp;
use sha2::{Digest, Sha256};

use crate::{Client, ClientError, rng, rooms::required};

/// A newly issued credential and its secret, which only the caller knows.
#[derive(Debug, Clone)]
pub struct Issued {
    /// The secret, for use as a token or in a link.
    pub secret: String,
    /// The credential as the server stores it.
    pub credential: Credential,
}

/// Generates a secret of 32 random bytes. Returns its text form and its SHA-256 hash.
fn generate_secret() -> (String, Vec<u8>) {
    let secret: [u8; 32] = rng::random();
    (format!("hansard_{}", BASE64URL_NOPAD.encode(&secret)), Sha256::digest(secret).to_vec())
}

pub(crate) fn expiry_after(life: Duration) -> Option<prost_types::Timestamp> {
    Some((SystemTime::now() + life).into())
}

impl Client {
    /// Returns the current user and the client settings stored in their account.
    pub async fn account(&self) -> Result<GetAccountResponse, ClientError> {
        self.call("hansard.v1.AccountService/GetAccount", &GetAccountRequest {}, None).await
    }

    /// Stores the current user's client settings as JSON, and returns their new revision.
    ///
    /// `revision` is the revision of the settings that the caller last read.
    pub async fn set_settings(&self, settings: &str, revision: u64) -> Result<u64, ClientError> {
        let request_id = self.request_id().to_string();
        let request = SetSettingsRequest { request_id, settings: settings.to_owned(), revision };
        let response: SetSettingsResponse =
            self.call("hansard.v1.AccountService/SetSettings", &request, Some(&request.request_id)).await?;
        Ok(response.revision)
    }

    /// Sets whether and when the current user receives digest e-mails. `None` restores the company's default.
    pub async fn set_digest(&self, digest: Option<DigestSettings>) -> Result<(), ClientError> {
        let request = SetDigestRequest { request_id: self.request_id().to_string(), digest };
        let response: Result<SetDigestResponse, _> =
            self.call("hansard.v1.AccountService/SetDigest", &request, Some(&request.request_id)).await;
        response.map(drop)
    }

    /// Finds users by word prefixes of their names, user names and addresses. `page_token` is empty for the first page.
    pub async fn find_people(
        &self,
        query: &str,
        page_size: i32,
        page_token: &str,
    ) -> Result<FindPeopleResponse, ClientError> {
        let request = FindPeopleRequest { query: query.to_owned(), page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.PersonService/FindPeople", &request, None).await
    }

    /// Sets the current user's out-of-office note, or clears it with `None`. The note outlasts the user's sessions.
    pub async fn set_absence(&self, absence: Option<Absence>) -> Result<Person, ClientError> {
        let request = SetAbsenceRequest { request_id: self.request_id().to_string(), absence };
        let response: SetAbsenceResponse =
            self.call("hansard.v1.PersonService/SetAbsence", &request, Some(&request.request_id)).await?;
        required(response.person, "person")
    }

    /// Sets the emoji and text shown beside the current user's name, or clears them with `None`.
    pub async fn set_status(&self, status: Option<PersonStatus>) -> Result<Person, ClientError> {
        let request = SetStatusRequest { request_id: self.request_id().to_string(), status };
        let response: SetStatusResponse =
            self.call("hansard.v1.PersonService/SetStatus", &request, Some(&request.request_id)).await?;
        required(response.person, "person")
    }

    /// Updates the current user's profile. The request id is filled in automatically.
    pub async fn set_profile(&self, profile: SetProfileRequest) -> Result<Person, ClientError> {
        let request = SetProfileRequest { request_id: self.request_id().to_string(), ..profile };
        let response: SetProfileResponse =
            self.call("hansard.v1.PersonService/SetProfile", &request, Some(&request.request_id)).await?;
        required(response.person, "person")
    }

    /// Returns a page of groups.
    pub async fn groups(&self, page_size: i32, page_token: &str) -> Result<ListGroupsResponse, ClientError> {
        self.find_groups("", page_size, page_token).await
    }

    /// Finds groups by word prefixes of their names. `page_token` is empty for the first page.
    pub async fn find_groups(
        &self,
        query: &str,
        page_size: i32,
        page_token: &str,
    ) -> Result<ListGroupsResponse, ClientError> {
        let request = ListGroupsRequest { page_size, page_token: page_token.to_owned(), query: query.to_owned() };
        self.call("hansard.v1.PersonService/ListGroups", &request, None).await
    }

    /// Returns a page of a group's members.
    pub async fn group_members(
        &self,
        group: &str,
        page_size: i32,
        page_token: &str,
    ) -> Result<ListGroupMembersResponse, ClientError> {
        let request = ListGroupMembersRequest { group: group.to_owned(), page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.PersonService/ListGroupMembers", &request, None).await
    }

    /// Lists a user's credentials. An empty `person` means the current user.
    pub async fn credentials(&self, person: &str) -> Result<Vec<Credential>, ClientError> {
        let request = ListCredentialsRequest { person: person.to_owned() };
        let response: ListCredentialsResponse =
            self.call("hansard.v1.AccountService/ListCredentials", &request, None).await?;
        Ok(response.credentials)
    }

    /// Creates a token for the current user, or for their bot `person` if that is not empty. The server never sees the
    /// secret.
    pub async fn create_token(
        &self,
        label: &str,
        scopes: &[String],
        life: Duration,
        person: &str,
    ) -> Result<Issued, ClientError> {
        let (secret, hash) = generate_secret();
        let request = CreateTokenRequest {
            request_id: self.request_id().to_string(),
            secret_hash: hash.into(),
            label: label.to_owned(),
            expires: expiry_after(life),
            scopes: scopes.to_vec(),
            person: person.to_owned(),
        };
        let response: CreateTokenResponse =
            self.call("hansard.v1.AccountService/CreateToken", &request, Some(&request.request_id)).await?;
        Ok(Issued { secret, credential: required(response.credential, "credential")? })
    }

    /// Revokes a credential and ends the sessions that were opened with it.
    pub async fn end_credential(&self, id: &str) -> Result<(), ClientError> {
        let request = EndCredentialRequest { request_id: self.request_id().to_string(), id: id.to_owned() };
        let _: EndCredentialResponse =
            self.call("hansard.v1.AccountService/EndCredential", &request, Some(&request.request_id)).await?;
        Ok(())
    }

    /// Creates a bot that the current user owns.
    pub async fn create_bot(&self, name: &str) -> Result<Person, ClientError> {
        let request = CreateBotRequest { request_id: self.request_id().to_string(), name: name.to_owned() };
        let response: CreateBotResponse =
            self.call("hansard.v1.AccountService/CreateBot", &request, Some(&request.request_id)).await?;
        required(response.person, "person")
    }

    /// For operators: assigns a new owner to a bot whose owner has left. The caller cannot be the new owner.
    pub async fn set_bot_owner(&self, bot: &str, owner: &str) -> Result<Person, ClientError> {
        let request_id = self.request_id().to_string();
        let request = SetBotOwnerRequest { request_id, bot: bot.to_owned(), owner: owner.to_owned() };
        let response: SetBotOwnerResponse =
            self.call("hansard.v1.AccountService/SetBotOwner", &request, Some(&request.request_id)).await?;
        required(response.bot, "bot")
    }

    /// For operators: creates an invitation. The request id, secret hash and expiry are filled in automatically.
    ///
    /// The invitation link is `ROUTER/join#SECRET`.
    pub async fn create_invitation(
        &self,
        guest: CreateInvitationRequest,
        life: Duration,
    ) -> Result<Issued, ClientError> {
        let (secret, hash) = generate_secret();
        let request_id = self.request_id().to_string();
        let request =
            CreateInvitationRequest { request_id, secret_hash: hash.into(), expires: expiry_after(life), ..guest };
        let response: CreateInvitationResponse =
            self.call("hansard.v1.AccountService/CreateInvitation", &request, Some(&request.request_id)).await?;
        Ok(Issued { secret, credential: required(response.credential, "credential")? })
    }

    /// Like [`Client::create_invitation`], but for a new user whose account expires at `account_ends`.
    pub async fn invite_guest(
        &self,
        guest: CreateInvitationRequest,
        life: Duration,
        account_ends: Timestamp,
    ) -> Result<Issued, ClientError> {
        let (secret, hash) = generate_secret();
        let id = self.request_id().to_string();
        let invitation = CreateInvitationRequest {
            request_id: id.clone(),
            secret_hash: hash.into(),
            expires: expiry_after(life),
            ..guest
        };
        let request = InviteGuestRequest { invitation: Some(invitation), account_ends: Some(account_ends) };
        let response: InviteGuestResponse =
            self.call("hansard.v1.OperatorService/InviteGuest", &request, Some(&id)).await?;
        Ok(Issued { secret, credential: required(response.credential, "credential")? })
    }

    /// For operators: creates an employee's account, and e-mails an invitation to it.
    pub async fn invite_by_email(&self, name: &str, email: &str) -> Result<Person, ClientError> {
        let request_id = self.request_id().to_string();
        let request = InviteByEmailRequest { request_id, name: name.to_owned(), email: email.to_owned() };
        let response: InviteByEmailResponse =
            self.call("hansard.v1.OperatorService/InviteByEmail", &request, Some(&request.request_id)).await?;
        required(response.person, "person")
    }

    /// For operators: sets when a user's account expires. `None` means never.
    pub async fn set_account_end(&self, person: &str, ends: Option<Timestamp>) -> Result<Person, ClientError> {
        let request =
            SetAccountEndRequest { request_id: self.request_id().to_string(), person: person.to_owned(), ends };
        let response: SetAccountEndResponse =
            self.call("hansard.v1.OperatorService/SetAccountEnd", &request, Some(&request.request_id)).await?;
        required(response.person, "person")
    }

    /// For operators: deactivates a user, and returns what they leave behind. A dry run changes nothing.
    pub async fn offboard(&self, person: &str, dry_run: bool) -> Result<OffboardPersonResponse, ClientError> {
        let request =
            OffboardPersonRequest { request_id: self.request_id().to_string(), person: person.to_owned(), dry_run };
        self.call("hansard.v1.OperatorService/OffboardPerson", &request, Some(&request.request_id)).await
    }

    /// For operators: deactivates or reactivates a user.
    pub async fn set_person_active(&self, person: &str, active: bool) -> Result<Person, ClientError> {
        let request_id = self.request_id().to_string();
        let request = SetPersonActiveRequest { request_id, person: person.to_owned(), active };
        let response: SetPersonActiveResponse =
            self.call("hansard.v1.AccountService/SetPersonActive", &request, Some(&request.request_id)).await?;
        required(response.person, "person")
    }

    /// For operators: requests that a user gain or lose the operator role. A second operator must approve.
    pub async fn ask_operator(&self, person: &str, operator: bool) -> Result<Act, ClientError> {
        let set = SetOperator { person: person.to_owned(), operator };
        self.request_approval(deed::Deed::SetOperator(set)).await
    }

    /// For operators: requests that a user gain or lose the records officer role. A second operator must approve.
    pub async fn ask_officer(&self, person: &str, officer: bool) -> Result<Act, ClientError> {
        let set = SetOfficer { person: person.to_owned(), officer };
        self.request_approval(deed::Deed::SetOfficer(set)).await
    }

    /// For operators: requests that the cluster trust its clocks, which have jumped to `time`.
    pub async fn ask_to_believe_clocks(&self, time: prost_types::Timestamp) -> Result<Act, ClientError> {
        self.request_approval(deed::Deed::BelieveTime(BelieveTime { time: Some(time) })).await
    }

    async fn request_approval(&self, change: deed::Deed) -> Result<Act, ClientError> {
        let what = Some(Deed { deed: Some(change) });
        let request = AskActRequest { request_id: self.request_id().to_string(), what };
        let response: AskActResponse =
            self.call("hansard.v1.AccountService/AskAct", &request, Some(&request.request_id)).await?;
        required(response.act, "act")
    }

    /// For operators: approves another operator's approval request.
    pub async fn confirm_act(&self, id: &str) -> Result<Act, ClientError> {
        let request = ConfirmActRequest { request_id: self.request_id().to_string(), id: id.to_owned() };
        let response: ConfirmActResponse =
            self.call("hansard.v1.AccountService/ConfirmAct", &request, Some(&request.request_id)).await?;
        required(response.act, "act")
    }

    /// For operators: rejects an approval request.
    pub async fn refuse_act(&self, id: &str) -> Result<Act, ClientError> {
        let request = RefuseActRequest { request_id: self.request_id().to_string(), id: id.to_owned() };
        let response: RefuseActResponse =
            self.call("hansard.v1.AccountService/RefuseAct", &request, Some(&request.request_id)).await?;
        required(response.act, "act")
    }

    /// Returns a page of approval requests, newest first.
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
