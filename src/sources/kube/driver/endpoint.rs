//! The paths of list and watch requests.

use std::time::Duration;

use crate::sources::kube::client::http::url_encode;

/// Where an API server takes the objects of a paged list from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ListSource {
    /// Its watch cache, which informers use too. That takes half the time, but may lag behind etcd.
    WatchCache,
    /// A consistent read.
    Storage,
}

/// A resource, and the form in which it is requested.
pub(in crate::sources::kube) struct Endpoint {
    pub path: String,
    /// Further query parameters, each beginning with `&`.
    pub selectors: String,
    /// Number of objects per page. The watch cache ignores it and returns all.
    pub page_size: usize,
    /// The `Accept` header of a list.
    pub list_accept: &'static str,
    /// The `Accept` header of a watch.
    pub watch_accept: &'static str,
    /// Whether to ask for bookmarks, which only help to resume a watch.
    pub has_bookmarks: bool,
}

impl Endpoint {
    pub(in crate::sources::kube) fn pages(&self, source: ListSource) -> Pages {
        let mut pages = Pages::new(&self.path, self.page_size, &self.selectors);
        if source == ListSource::WatchCache {
            pages.next = Some(format!("{}&resourceVersion=0", pages.base));
        }
        pages
    }

    /// Returns the path of a watch that resumes from `version`, or else begins with a streaming list.
    pub(super) fn watch_path(&self, version: Option<&str>, duration: Duration) -> String {
        let bookmarks = if self.has_bookmarks {
            "&allowWatchBookmarks=true"
        } else {
            ""
        };
        let from = match version {
            Some(version) => format!("resourceVersion={}", url_encode(version)),
            None => "sendInitialEvents=true&resourceVersionMatch=NotOlderThan".to_owned(),
        };
        let path = &self.path;
        let selectors = &self.selectors;
        let seconds = duration.as_secs();
        format!("{path}?watch=1{bookmarks}&{from}&timeoutSeconds={seconds}{selectors}")
    }
}

/// The position in a paged list.
pub(in crate::sources::kube) struct Pages {
    base: String,
    next: Option<String>,
}

impl Pages {
    /// Starts a consistent list. `selectors` is empty or begins with `&`.
    pub(in crate::sources::kube) fn new(path: &str, page_size: usize, selectors: &str) -> Self {
        let base = format!("{path}?limit={page_size}{selectors}");
        Self {
            next: Some(base.clone()),
            base,
        }
    }

    /// Takes the path of the next page, if there is one.
    pub(in crate::sources::kube) const fn next_path(&mut self) -> Option<String> {
        self.next.take()
    }

    /// Records the `continue` token of a page. That of the last page is empty.
    pub(in crate::sources::kube) fn continue_with(&mut self, token: &str) {
        if !token.is_empty() {
            self.next = Some(format!("{}&continue={}", self.base, url_encode(token)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_page_has_the_selectors_and_only_the_first_a_version() {
        let endpoint = Endpoint {
            path: "/pods".into(),
            selectors: "&labelSelector=a".into(),
            page_size: 2,
            list_accept: "",
            watch_accept: "",
            has_bookmarks: true,
        };
        let mut pages = endpoint.pages(ListSource::WatchCache);
        for (parameter, token) in [("resourceVersion=0", "x="), ("continue=x%3D", "")] {
            let expected = format!("/pods?limit=2&labelSelector=a&{parameter}");
            assert_eq!(pages.next_path(), Some(expected));
            pages.continue_with(token);
        }
        assert_eq!(pages.next_path(), None);
    }
}
