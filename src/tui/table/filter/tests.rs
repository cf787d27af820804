use super::{term::position, *};
use crate::{
    domain::Labels,
    tui::table::spec::{Cell, Cut, Dependency},
};

struct Line(&'static [&'static str], Labels);

impl Cells for Vec<Line> {
    fn cell(&self, row: u32, column: usize) -> Option<Cell<'_>> {
        Some(Cell::text(self[row as usize].0[column]))
    }

    fn labels(&self, row: u32) -> Option<&Labels> {
        Some(&self[row as usize].1)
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
        dependency: Dependency::None,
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

/// Returns the filter and the names of the rows that it leaves, with matches in a name first.
fn apply(text: &str, lines: Vec<Line>) -> (Filter, Vec<&'static str>) {
    let columns = columns();
    let mut filter = Filter::parse(text, &columns).0;
    let mut cache = FilterCache::default();
    let mut rows: Vec<u32> = (0..).take(lines.len()).collect();
    let searched = Searched {
        columns: &columns,
        cells: &lines,
        len: lines.len(),
        stamp: &|_| Stamp::default(),
    };
    filter.keep(&mut rows, &searched, &mut cache);
    filter.put_names_first(&mut rows, &cache);
    (
        filter,
        rows.iter().map(|at| lines[*at as usize].0[0]).collect(),
    )
}

fn names(text: &str) -> Vec<&'static str> {
    apply(text, lines()).1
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
    let columns =
        ["NAMESPACE", "NODE", "BLADE", "PVCS", "REASON"].map(|name| column(name, false, 0));
    let found = ["ns", "blade", "claim", "claims", "why"].map(|name| position(&columns, name));
    assert_eq!(found, [Some(0), Some(2), Some(3), Some(3), None]);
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
    let cells = &["spoooooloooooeooooox", "", "", "", ""];
    let (_, rows) = apply("plex", vec![Line(cells, Labels::default())]);
    assert!(rows.is_empty(), "letters that are far apart do not match");
}

#[test]
fn matches_in_a_name_come_first() {
    assert_eq!(names("2"), ["Radarr-2", "plex-0"]);
    let (filter, rows) = apply("node plex", lines());
    assert!(!filter.is_fuzzy());
    assert_eq!(rows, ["plex-0"]);
}

#[test]
fn an_expression_matches_within_one_cell_in_any_case() {
    assert_eq!(names("PLEX|^rad"), ["plex-0", "Radarr-2"]);
    assert_eq!(names("plex|"), ["plex-0"]);
    assert_eq!(names("^node3$"), ["sonarr-1"]);
    assert_eq!(names("!.*arr"), ["plex-0"]);
    assert_eq!(names("image:^ghcr.*/(son|x)"), ["sonarr-1"]);
    assert_eq!(
        names("(?i:plex)"),
        ["plex-0"],
        "`i` is not the column IMAGE"
    );
    assert_eq!(names(r"arr-\D"), [""; 0]);
    assert_eq!(names("plex.*node2"), [""; 0]);
    assert_eq!(names("^snrr"), [""; 0], "an expression is never fuzzy");
}

#[test]
fn text_with_operators_is_still_found() {
    let lines = || {
        let cells: [&[&str]; 3] = [
            &["c++ (old)", "", "", "", ""],
            &["a[0].b", "", "", "", ""],
            &["a0xb", "", "", "", ""],
        ];
        Vec::from(cells.map(|cells| Line(cells, Labels::default())))
    };
    assert_eq!(apply("(old", lines()).1, ["c++ (old)"]);
    assert_eq!(apply("a[0].b", lines()).1, ["a[0].b", "a0xb"]);
    assert_eq!(apply(r#""a[0].b""#, lines()).1, ["a[0].b"]);
    assert_eq!(apply(r#"!name:"+ (o""#, lines()).1, ["a[0].b", "a0xb"]);
}

#[test]
fn an_unfinished_term_is_reported_or_ignored() {
    for text in [
        "(api", "a [", "a\\", "!^", "!.", "!.*", "!api|^", "node:(", "-l a=b,(",
    ] {
        assert!(Filter::parse(text, &columns()).1.is_some(), "{text}");
    }
    for text in ["api|", "!", "!node:", "\"(a", "node:^$", ".* a", "-l"] {
        assert!(Filter::parse(text, &columns()).1.is_none(), "{text}");
    }
    assert_eq!(names("!node:").len(), 3);
}

#[test]
fn matches_are_highlighted() {
    let (filter, _) = apply("arr node:3 ^s.", lines());
    assert_eq!(filter.marks(0, &columns(), "sonarr-1"), vec![3..6, 0..2]);
    assert_eq!(filter.marks(1, &columns(), "node3"), vec![4..5]);
    assert!(filter.marks(3, &columns(), "arr").is_empty());
}
