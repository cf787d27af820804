mod incremental;

use super::*;
use crate::{
    domain::{Key, Object, Pod, Profile, Text, Time},
    inventory::{Inventory, ObjectChange, Update},
    tui::kinds::row_list,
};

struct Fixture {
    inventory: Inventory,
    profile: Profile,
    list: Box<dyn Listing>,
    filter: Filter,
    now: Time,
}

impl Fixture {
    fn new() -> Self {
        Self {
            inventory: Inventory::new(),
            profile: Profile::default(),
            list: row_list(TableId::Pods, false),
            filter: Filter::default(),
            now: Time::now(),
        }
    }

    fn put(&mut self, namespace: &str, name: &str, phase: &str) {
        let mut pod = Pod::default();
        pod.meta.key = Key::new(namespace, name);
        pod.phase = Text::from(phase);
        let change = ObjectChange::Put(Object::Pod(pod.into()));
        self.inventory.apply(Update::Changes(vec![change]));
    }

    fn set_filter(&mut self, text: &str) {
        self.filter = Filter::parse(text, &self.list.columns()).0;
    }

    fn source(&self) -> TableData<'_> {
        TableData::of(&self.inventory, &self.profile, self.now)
    }

    fn names(&mut self, options: &ListOptions<'_>) -> Vec<String> {
        let source = TableData::of(&self.inventory, &self.profile, self.now);
        self.list.refill(&source, &mut self.filter, options, None);
        let rows = (0..self.list.len()).filter_map(|at| self.list.object(at));
        rows.map(|object| object.key.name.to_string()).collect()
    }
}

const PLAIN: ListOptions<'_> = ListOptions {
    namespace: None,
    selector: None,
    sort: None,
    reverse: false,
};

#[test]
fn broken_rows_come_first_and_follow_changes() {
    let mut fixture = Fixture::new();
    fixture.put("a", "done", "Succeeded");
    fixture.put("b", "lost", "Failed");
    assert_eq!(fixture.names(&PLAIN), ["lost", "done"]);
    fixture.put("b", "lost", "Succeeded");
    fixture.put("c", "new", "Pending");
    assert_eq!(fixture.names(&PLAIN), ["new", "done", "lost"]);
    let deletion = ObjectChange::Gone(crate::domain::Kind::Pod, Key::new("a", "done"));
    fixture.inventory.apply(Update::Changes(vec![deletion]));
    assert_eq!(fixture.names(&PLAIN), ["new", "lost"]);
}

#[test]
fn sorts_by_column_and_limits_to_namespace() {
    let mut fixture = Fixture::new();
    fixture.put("a", "z", "Succeeded");
    fixture.put("b", "Y", "Succeeded");
    fixture.put("b", "x", "Failed");
    let name = fixture
        .list
        .columns()
        .iter()
        .position(|column| column.name == "NAME");
    let options = ListOptions {
        sort: name,
        ..PLAIN
    };
    assert_eq!(fixture.names(&options), ["x", "Y", "z"]);
    let options = ListOptions {
        namespace: Some("b"),
        sort: name,
        reverse: true,
        ..PLAIN
    };
    assert_eq!(fixture.names(&options), ["Y", "x"]);
    assert_eq!(fixture.list.unfiltered(), 2);
}

#[test]
fn changed_rows_are_filtered_and_sorted_again() {
    let mut fixture = Fixture::new();
    fixture.put("a", "plex-0", "Failed");
    fixture.put("a", "sonarr-1", "Failed");
    fixture.set_filter("pending");
    assert_eq!(fixture.names(&PLAIN), [""; 0]);
    fixture.put("a", "sonarr-1", "Pending");
    assert_eq!(fixture.names(&PLAIN), ["sonarr-1"]);
    fixture.put("a", "sonarr-1", "Failed");
    assert_eq!(fixture.names(&PLAIN), [""; 0]);
    let columns = fixture.list.columns();
    let options = ListOptions {
        sort: columns.iter().position(|column| column.name == "STATUS"),
        ..PLAIN
    };
    fixture.filter = Filter::default();
    assert_eq!(fixture.names(&options), ["plex-0", "sonarr-1"]);
    fixture.put("a", "sonarr-1", "Ended");
    assert_eq!(fixture.names(&options), ["sonarr-1", "plex-0"]);
}

#[test]
fn fuzzy_matching_applies_only_without_a_literal_match() {
    let mut fixture = Fixture::new();
    fixture.put("a", "sonarr-1", "Failed");
    fixture.put("a", "plex-0", "Failed");
    fixture.set_filter("snrr");
    assert_eq!(fixture.names(&PLAIN), ["sonarr-1"]);
    fixture.put("a", "snrr", "Failed");
    assert_eq!(fixture.names(&PLAIN), ["snrr"]);
    let deletion = ObjectChange::Gone(crate::domain::Kind::Pod, Key::new("a", "snrr"));
    fixture.inventory.apply(Update::Changes(vec![deletion]));
    assert_eq!(fixture.names(&PLAIN), ["sonarr-1"]);
}

#[test]
fn the_selection_stays_on_its_object() {
    let mut fixture = Fixture::new();
    fixture.put("b", "mine", "Succeeded");
    fixture.names(&PLAIN);
    fixture.list.select(0);
    fixture.put("a", "before", "Succeeded");
    fixture.put("b", "mine", "Pending");
    fixture.put("c", "worse", "Failed");
    fixture.names(&PLAIN);
    assert_eq!(fixture.list.selected(), Some(1));
}
