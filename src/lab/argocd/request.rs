//! A request to the Argo CD API, and the applications that it may access.

use std::sync::Arc;

use serde_json::Value;

use super::{
    account::Account,
    application::{NAMESPACE, subject},
    response::ArgoError,
};
use crate::lab::state::Lab;

/// Namespaces whose applications the server serves.
const SERVED: [&str; 2] = [NAMESPACE, "team-apps"];

/// A parsed request.
#[derive(Clone)]
pub(super) struct ArgoRequest {
    pub(super) lab: Arc<Lab>,
    pub(super) query: Vec<(String, String)>,
    pub(super) accept: String,
    pub(super) account: Account,
}

impl ArgoRequest {
    pub(super) fn param(&self, name: &str) -> &str {
        let key = self.query.iter().find(|(key, _)| key == name);
        key.map_or("", |(_, value)| value.as_str())
    }

    /// Returns all values of a repeatable parameter.
    pub(super) fn params<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        let all = self.query.iter().filter(move |(key, _)| key == name);
        all.map(|(_, value)| value.as_str())
    }

    /// Returns whether an application passes the request's project filter, if it has one.
    pub(super) fn in_projects(&self, app: &Value) -> bool {
        let mut wanted = self
            .params("projects")
            .chain(self.params("project"))
            .peekable();
        wanted.peek().is_none() || wanted.any(|project| app["spec"]["project"] == project)
    }

    /// Returns whether the account may read an application.
    pub(super) fn may_read(&self, app: &Value) -> bool {
        self.account.may("applications", "get", &subject(app))
    }

    pub(super) fn applications(&self) -> Vec<Value> {
        self.lab.world.all("Application")
    }

    /// Returns whether a project exists. The lab's own applications are in `default`, which has no
    /// AppProject object.
    fn has_project(&self, project: &str) -> bool {
        let world = &self.lab.world;
        project == "default" || world.find("AppProject", NAMESPACE, project).is_some()
    }

    /// Looks up an application by name, following the real server's rules for what an error may
    /// reveal. A request with a body gives the namespace and project there.
    pub(super) fn application_of(&self, name: &str, body: &[u8]) -> Result<Value, ArgoError> {
        let sent: Value = serde_json::from_slice(body).unwrap_or_default();
        let argument = |field: &str| match self.param(field) {
            "" => sent[field].as_str().unwrap_or_default().to_owned(),
            other => other.to_owned(),
        };
        let namespace = match argument("appNamespace") {
            none if none.is_empty() => NAMESPACE.to_owned(),
            other => other,
        };
        if !SERVED.contains(&namespace.as_str()) {
            return Err(ArgoError::new(403, 7, "permission denied"));
        }
        let project = argument("project");
        let found = self.lab.world.find("Application", &namespace, name);
        match found {
            Some(found) if project.is_empty() || found["spec"]["project"] == *project => {
                if !self.may_read(&found) {
                    return Err(ArgoError::new(403, 7, "permission denied"));
                }
                let own = found["spec"]["project"].as_str().unwrap_or_default();
                if !self.has_project(own) {
                    return Err(ArgoError::new(
                        400,
                        3,
                        format!(
                            "app is not allowed in project \"{own}\", or the project does not exist"
                        ),
                    ));
                }
                Ok(found)
            }
            // Without a project, the server does not reveal that an application does not exist.
            None if project.is_empty() => Err(ArgoError::new(403, 7, "permission denied")),
            _ => Err(ArgoError::new(
                404,
                5,
                format!("applications.argoproj.io \"{name}\" not found"),
            )),
        }
    }

    pub(super) fn may_write(&self, action: &str, app: &Value) -> Result<(), ArgoError> {
        let rbac_subject = subject(app);
        if self.account.may("applications", action, &rbac_subject) {
            return Ok(());
        }
        Err(ArgoError::new(
            403,
            7,
            format!(
                "permission denied: applications, {action}, {rbac_subject}, sub: {}, iat: 2026-01-01T00:00:00Z",
                self.account.name()
            ),
        ))
    }
}
