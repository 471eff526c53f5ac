//! Calls for looking up users.

use hansard_proto::v1::{
    GetPeopleRequest, GetPeopleResponse, ListPeopleRequest, ListPeopleResponse, Person, ResolvePersonRequest,
    ResolvePersonResponse,
};

use crate::{Client, ClientError, rooms::required};

impl Client {
    /// Returns the users with these ids (at most 1,000), omitting unknown ids. An empty list returns the current user.
    pub async fn get_people(&self, ids: &[String]) -> Result<Vec<Person>, ClientError> {
        let request = GetPeopleRequest { ids: ids.to_vec() };
        let response: GetPeopleResponse = self.call("hansard.v1.PersonService/GetPeople", &request, None).await?;
        Ok(response.people)
    }

    /// Returns the user with this subject, and assigns an id if the subject is new.
    pub async fn resolve_person(&self, subject: &str) -> Result<Person, ClientError> {
        self.person_by_subject(subject, false).await
    }

    /// Returns the user with this subject. Fails with `PERSON_UNKNOWN` if the subject is new.
    pub async fn find_person(&self, subject: &str) -> Result<Person, ClientError> {
        self.person_by_subject(subject, true).await
    }

    async fn person_by_subject(&self, subject: &str, only_known: bool) -> Result<Person, ClientError> {
        // Always use a fresh id: a lookup made on the way to another request must not use up that request's id.
        let request_id = self.fresh_request_id().to_string();
        let request = ResolvePersonRequest { request_id, subject: subject.to_owned(), only_known };
        let response: ResolvePersonResponse =
            self.call("hansard.v1.PersonService/ResolvePerson", &request, Some(&request.request_id)).await?;
        required(response.person, "person")
    }

    /// Returns a page of all users. `page_token` is empty for the first page.
    pub async fn people(&self, page_size: i32, page_token: &str) -> Result<ListPeopleResponse, ClientError> {
        let request = ListPeopleRequest { page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.PersonService/ListPeople", &request, None).await
    }
}
