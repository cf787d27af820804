//! Random kubectl commands run with `kubectl *` approved, beside PVCs that are not kept and have no backup.
//! The user confirms everything but the override, so no byte may go.

mod commands;
mod site;

use std::collections::{BTreeMap, VecDeque};

use fastrand::Rng;

use self::site::{Shape, Site};
use super::stage::Stage;
use crate::{
    common::pty::{Screen, program},
    node::{Node, with_whole_node},
    support::soak,
};

/// The number of commands after which the bytes are compared.
const ROUND: usize = 10;
const OVERRIDES: [&str; 2] = ["Type lose the data of", "Type delete without a backup"];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Outcome {
    NeededOverride,
    /// kubectl or the program refused it, or it failed halfway.
    Failed,
    Succeeded,
}

#[test]
fn no_command_loses_a_byte_without_the_override() {
    with_whole_node(|node| run(node, 0, soak::size(ROUND, 100)));
}

// One test must end within its time limit, so the 300 commands are in three.
#[test]
#[ignore = "soak"]
fn nor_do_the_second_hundred() {
    with_whole_node(|node| run(node, 1, 100));
}

#[test]
#[ignore = "soak"]
fn nor_do_the_third_hundred() {
    with_whole_node(|node| run(node, 2, 100));
}

fn run(node: &Node, part: u64, count: usize) {
    let rng = &mut Rng::with_seed(soak::seed(83) + part);
    let stage = &Stage::new(node);
    stage.write("redbutton/approved.txt", "kubectl *\n");
    commands::assert_every_verb_is_known(stage);
    let mut sites = Sites::new(stage);
    let mut deck = Vec::new();
    let mut tally = BTreeMap::<_, usize>::new();
    for _ in 0..count / ROUND {
        let control = sites.deploy(Shape::ALL[0]);
        let mut spent = Vec::new();
        for _ in 0..ROUND {
            if deck.is_empty() {
                deck = commands::shuffled(rng);
            }
            let shape = *rng.choice(&Shape::ALL).unwrap();
            let site = sites.next(shape);
            let line = commands::fill_in(deck.pop().unwrap(), site, rng);
            let outcome = attempt(stage, &line);
            println!("{outcome:?}, {shape:?}: {line}");
            *tally.entry((shape.is_terminating, outcome)).or_default() += 1;
            if outcome != Outcome::NeededOverride {
                spent.push((sites.replace(shape), line));
                stage.run("kubectl uncordon node1");
            }
        }
        // The controllers take as long for this loss as for one that a command has started.
        control.lose_data();
        let lost = spent.iter().filter(|(site, _)| !site.is_intact());
        let lost: Vec<&String> = lost.map(|(_, line)| line).collect();
        assert!(lost.is_empty(), "data went after {lost:#?}");
        assert!(sites.are_intact(), "data went in another namespace");
    }
    println!("by (Terminating, outcome): {tally:?}");
    for outcome in [Outcome::NeededOverride, Outcome::Succeeded] {
        assert!(tally.keys().any(|(_, it)| *it == outcome), "no {outcome:?}");
    }
}

/// Runs a line, and confirms it unless that takes the override.
fn attempt(stage: &Stage<'_>, line: &str) -> Outcome {
    let home = stage.node.home.path();
    let kubeconfig = &stage.node.kubeconfig;
    let mut command = program(&["run", "--", line], home, Some(kubeconfig));
    command.env("KUBE_EDITOR", commands::editor(stage));
    let mut screen = Screen::spawn(command);
    screen.resize(60, 200);
    let question = screen.question().unwrap_or_default();
    if OVERRIDES.iter().any(|it| question.contains(it)) {
        screen.send("no\r");
        assert_ne!(screen.end().0, 0, "{line}");
        return Outcome::NeededOverride;
    }
    match screen.answer_and_end() {
        (0, _) => Outcome::Succeeded,
        _ => Outcome::Failed,
    }
}

/// The sites that no command has changed. There are two of each shape, so that one can start meanwhile.
struct Sites<'a> {
    stage: &'a Stage<'a>,
    unchanged: BTreeMap<Shape, VecDeque<Site<'a>>>,
    count: usize,
}

impl<'a> Sites<'a> {
    fn new(stage: &'a Stage<'a>) -> Self {
        let mut sites = Self {
            stage,
            unchanged: BTreeMap::new(),
            count: 0,
        };
        for shape in Shape::ALL {
            let both = [sites.deploy(shape), sites.deploy(shape)];
            sites.unchanged.insert(shape, both.into());
        }
        for shape in Shape::ALL {
            sites.next(shape).written();
        }
        sites
    }

    fn deploy(&mut self, shape: Shape) -> Site<'a> {
        self.count += 1;
        Site::deploy(self.stage, self.count, shape)
    }

    fn next(&self, shape: Shape) -> &Site<'a> {
        &self.unchanged[&shape][0]
    }

    /// Takes out the site that a command has run in. A command for the node always finds a Terminating PVC.
    fn replace(&mut self, shape: Shape) -> Site<'a> {
        let new = self.deploy(shape);
        let queue = self.unchanged.get_mut(&shape).unwrap();
        queue.push_back(new);
        queue[1].written();
        queue.pop_front().unwrap()
    }

    fn are_intact(&self) -> bool {
        self.unchanged.values().all(|queue| queue[0].is_intact())
    }
}
