use super::*;
use crate::tui::table::spec::Cut;

struct Line(&'static [&'static str], Labels);

impl Searchable for &Line {
    fn cell(&self, column: usize, predicate: &mut dyn FnMut(&str) -> bool) -> bool {
        predicate(self.0[column])
    }

    fn labels(&self) -> Option<&Labels> {
        Some(&self.1)
    }
}

const fn column(name: &'static str, right: bool, rank: u8) -> Column {
    Column {
        name: std::borrow::Cow::Borrowed(name),
        right,
        names: false,
        cut: Cut::End,
        min_width: 5,
        max_width: 40,
        rank,
        essential: 0,
        greatest_first: right,
        identifies: false,
    }
}

fn columns() -> [Column; 5] {
    [
        Column {
            names: true,
            ..column("NAME", false, 0)
        },
        column("NODE", false, 3),
        column("CPU USE", true, 1),
        column("AGE", true, 0),
        column("IMAGE", false, DETAIL_RANK),
    ]
}

const DETAIL_RANK: u8 = crate::tui::table::spec::DETAIL;

fn lines() -> Vec<Line> {
    let line = |cells, app: &str| Line(cells, Labels::new(vec![("app".into(), app.into())]));
    vec![
        line(&["plex-0", "node2", "12 %", "3d", "plexinc/pms"], "plex"),
        line(
            &["sonarr-1", "node3", "2 %", "3d", "ghcr.io/sonarr"],
            "sonarr",
        ),
        line(
            &["Radarr-2", "node2", "0 %", "4d", "ghcr.io/radarr"],
            "radarr",
        ),
    ]
}

fn names(text: &str) -> Vec<&'static str> {
    let (lines, mut filter) = (lines(), Filter::new(text));
    let mut rows = vec![0, 1, 2];
    let mut caches = [MatchCache::default(); 3];
    filter.keep(&columns(), &mut rows, &mut caches, |at| &lines[at as usize]);
    rows.iter().map(|at| lines[*at as usize].0[0]).collect()
}

#[test]
fn filters_by_word_negation_column_and_label() {
    assert_eq!(names("plex"), ["plex-0"]);
    assert_eq!(names("!arr"), ["plex-0"]);
    assert_eq!(names("node:node2"), ["plex-0", "Radarr-2"]);
    assert_eq!(names("node:node2 !plex"), ["Radarr-2"]);
    assert_eq!(names("!node:node2"), ["sonarr-1"]);
    assert_eq!(names("-l app=sonarr"), ["sonarr-1"]);
    assert_eq!(names("-l app"), ["plex-0", "sonarr-1", "Radarr-2"]);
    assert_eq!(names("-l tier"), [""; 0]);
    assert_eq!(names("").len(), 3);
    assert_eq!(names("-l").len(), 3, "an incomplete label term is ignored");
}

#[test]
fn alias_selects_a_column_unless_another_has_that_name() {
    assert_eq!(names("blade:node3"), ["sonarr-1"]);
    let columns = ["NAMESPACE", "TIME", "TOOK", "TITLE", "PVCS"].map(|name| column(name, false, 0));
    let found = ["ns", "took", "what", "claim", "why"].map(|name| position(&columns, name));
    assert_eq!(found, [Some(0), Some(2), Some(3), Some(4), None]);
}

#[test]
fn bare_word_skips_numeric_and_detail_columns() {
    assert_eq!(names("3d"), [""; 0]);
    assert_eq!(names("age:3d"), ["plex-0", "sonarr-1"]);
    assert_eq!(names("ghcr"), [""; 0]);
    assert_eq!(names("image:ghcr"), ["sonarr-1", "Radarr-2"]);
    assert_eq!(names("cpu-use:12"), ["plex-0"]);
    assert_eq!(
        names("cpu:12"),
        ["plex-0"],
        "a prefix also selects a column"
    );
}

#[test]
fn word_without_literal_match_is_matched_fuzzily() {
    assert_eq!(names("snrr"), ["sonarr-1"]);
    assert_eq!(names("RADARR"), ["Radarr-2"]);
    assert_eq!(names("zzzz"), [""; 0]);
}

#[test]
fn fuzzy_match_needs_nearby_letters_in_a_name() {
    assert_eq!(names("nd2"), [""; 0], "NODE is not a name column");
    assert_eq!(names("pe0"), ["plex-0"]);
    assert_eq!(names("s1"), ["sonarr-1"]);
    let lines = [Line(
        &["spoooooloooooeooooox", "", "", "", ""],
        Labels::default(),
    )];
    let mut filter = Filter::new("plex");
    let mut rows = vec![0];
    filter.keep(&columns(), &mut rows, &mut [MatchCache::default()], |at| {
        &lines[at as usize]
    });
    assert!(rows.is_empty(), "letters that are far apart do not match");
}

#[test]
fn match_in_another_column_is_not_a_name_match() {
    let (lines, mut filter) = (lines(), Filter::new("node"));
    let (mut rows, mut caches) = (vec![0, 1, 2], [MatchCache::default(); 3]);
    filter.keep(&columns(), &mut rows, &mut caches, |at| &lines[at as usize]);
    assert!(!filter.is_in_name(caches[0]));
    let mut filter = Filter::new("node plex");
    filter.keep(
        &columns(),
        &mut rows,
        &mut [MatchCache::default(); 3],
        |at| &lines[at as usize],
    );
    assert!(!filter.is_fuzzy());
    assert_eq!(rows, [0]);
}

#[test]
fn matches_are_highlighted() {
    let (lines, mut filter) = (lines(), Filter::new("arr node:3"));
    let mut rows = vec![0, 1, 2];
    let mut caches = [MatchCache::default(); 3];
    filter.keep(&columns(), &mut rows, &mut caches, |at| &lines[at as usize]);
    assert_eq!(filter.marks(0, &columns(), "sonarr-1"), vec![3..6]);
    assert_eq!(filter.marks(1, &columns(), "node3"), vec![4..5]);
    assert!(filter.marks(3, &columns(), "arr").is_empty());
}
