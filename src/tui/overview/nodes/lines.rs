//! The lines of the nodes pane: the heading, the gauges of a node, and the rows below them.

use ratatui::text::{Line, Span};

use super::{
    Listed,
    columns::{Columns, Form, PERCENT, fitting},
    consumers::{self, share_of},
    history::History,
};
use crate::{
    domain::ObjectRef,
    insight::capacity::{Compute, Level, NodeCapacity},
    text::{fit, pad, percent},
    tui::{
        app::App,
        overview::{
            content::PaneLine,
            format::{GAP, INDENT},
        },
        widgets::bar,
    },
};

/// The shares of a node's pods from which their count is a warning, and critical.
const FULL_OF_PODS: (f64, f64) = (0.9, 0.95);

/// Renders the lines of one form.
pub(super) struct NodeLines<'a> {
    pub app: &'a App,
    pub form: Form,
    pub columns: Columns,
    pub history: Option<&'a History>,
}

impl NodeLines<'_> {
    fn dim(&self, text: String) -> Span<'static> {
        Span::styled(text, self.app.theme.dim())
    }

    pub(super) fn heading(&self) -> PaneLine {
        let columns = &self.columns;
        let is_measured = self.app.derived.totals.cluster.cpu.used.is_some();
        let cpu = ["cpu requested, ■ used", "cpu requested", "cpu req."];
        let memory = ["memory requested", "mem requested", "mem req."];
        let span = self.history.map(|history| history.span(self.app));
        let span = span.unwrap_or_default();
        let long = format!(" used, last {span}");
        let short = format!(" used {span}");
        let past = fitting(&[&long, &short, &format!(" {span}")], columns.sparkline).to_owned();
        let largest = consumers::heading(self.app, columns.consumers.saturating_sub(GAP));
        let mut spans = columns.row(Vec::new(), |resource| {
            let wordings = match resource {
                Compute::Cpu if is_measured => &cpu[..],
                Compute::Cpu => &cpu[1..],
                Compute::Memory => &memory[..],
            };
            let room = columns.gauge + PERCENT;
            vec![
                self.dim(pad(fitting(wordings, room - 1), room, false)),
                self.dim(pad(&past, columns.sparkline, false)),
                self.dim(fit(&format!("  {largest}"), columns.consumers)),
            ]
        });
        spans.push(self.dim(pad("pods", columns.pods, true)));
        PaneLine::plain(Line::from(spans))
    }

    /// Renders the row of a node itself.
    pub(super) fn gauges(&self, listed: &Listed<'_>) -> PaneLine {
        let theme = &self.app.theme;
        let columns = &self.columns;
        let node = listed.capacity;
        let (symbol, style) = theme.symbol(listed.level);
        let link = match node.link_gbit {
            0 => String::new(),
            gbit => format!("{gbit}G  "),
        };
        let name = pad(&columns.name(self.app, node), columns.names + GAP, false);
        // rows below it would outshine a dim name
        let name_style = match self.form {
            Form::Gauges => theme.name(listed.level),
            _ => theme.text(),
        };
        let lead = vec![
            Span::styled(format!(" {symbol} "), style),
            Span::styled(name, name_style),
            self.dim(pad(&link, columns.link, true)),
        ];
        let mut spans = match self.app.derived.totals.uncounted_pods {
            Some(reason) => columns.row(lead, |resource| match resource {
                Compute::Cpu => vec![self.dim(format!("pods {reason}"))],
                Compute::Memory => Vec::new(),
            }),
            None => columns.row(lead, |resource| self.resource(node, resource)),
        };
        let count = self.pod_count(node);
        spans.push(
            count
                .clone()
                .content(pad(&count.content, columns.pods, true)),
        );
        let status = fit(&format!("  {}", listed.reason), columns.status);
        spans.push(Span::styled(status, theme.level(listed.level)));
        let object = ObjectRef::new("Node", "", &node.node);
        PaneLine::about(Line::from(spans), object).at(listed.level)
    }

    /// Renders the gauge of a resource with its percentage, and what there is room for beside it.
    fn resource(&self, node: &NodeCapacity, resource: Compute) -> Vec<Span<'static>> {
        let app = self.app;
        let columns = &self.columns;
        let bounds = &app.profile.thresholds;
        let share = share_of(node, resource);
        let requested = share.requested_share();
        let level = Level::of(requested, bounds.blade_warning, bounds.blade_critical);
        let mut spans = bar(
            &app.theme,
            u16::try_from(columns.gauge).unwrap_or_default(),
            requested,
            share.used_share(),
            bounds.blade_warning,
        );
        spans.push(Span::styled(
            format!(" {}", percent(requested)),
            app.theme.level(level.min(Level::Warning)),
        ));
        if let Some(history) = self.history
            && columns.sparkline > 0
        {
            spans.push(Span::raw(" "));
            spans.extend(history.sparkline(app, &node.node, resource, columns.sparkline - 1));
        }
        match self.form {
            Form::Charts(_) if columns.consumers > 0 => {
                spans.push(consumers::total(app, share, resource, columns.consumers));
            }
            _ => spans.extend(consumers::beside(app, node, resource, 0, columns.consumers)),
        }
        spans
    }

    /// Renders the number of pods, which is empty if it is not known.
    fn pod_count(&self, node: &NodeCapacity) -> Span<'static> {
        if self.app.derived.totals.uncounted_pods.is_some() {
            return Span::default();
        }
        let pods = node.pods;
        let share = (pods.max > 0).then(|| pods.current as f64 / pods.max as f64);
        let level = Level::of(share, FULL_OF_PODS.0, FULL_OF_PODS.1);
        Span::styled(pods.to_string(), self.app.theme.level(level))
    }

    /// Renders the rows that the form has below a node.
    pub(super) fn below(&self, listed: &Listed<'_>) -> Vec<PaneLine> {
        let app = self.app;
        let node = listed.capacity;
        let width = self.columns.resource();
        let count = consumers::count(app, node);
        let rows: Vec<Vec<Span<'static>>> = match (self.form, self.history) {
            (Form::Charts(rows), Some(history)) => self.charts(listed, history, rows),
            (Form::Summary, _) if count > 0 => vec![self.summary(node, self.label())],
            (Form::List(rows), _) => Vec::from_iter((0..rows.min(count)).map(|nth| {
                let lead = if nth == 0 { self.label() } else { Vec::new() };
                let part = |resource| consumers::with_bar(app, node, resource, nth, width);
                self.columns.row(lead, part)
            })),
            _ => Vec::new(),
        };
        let lines = rows.into_iter().map(Line::from);
        lines.map(PaneLine::plain).collect()
    }

    /// Says below a node's name what its consumers are sorted by.
    fn label(&self) -> Vec<Span<'static>> {
        let label = consumers::heading(self.app, self.columns.start - INDENT - 1);
        vec![self.dim(format!("   {label}"))]
    }

    fn summary(&self, node: &NodeCapacity, lead: Vec<Span<'static>>) -> Vec<Span<'static>> {
        let width = self.columns.resource();
        let part = |resource| consumers::in_one_row(self.app, node, resource, width);
        self.columns.row(lead, part)
    }

    /// Renders the charts of a node. Its consumers are beside them, or else in the last row.
    fn charts(
        &self,
        listed: &Listed<'_>,
        history: &History,
        rows: usize,
    ) -> Vec<Vec<Span<'static>>> {
        let app = self.app;
        let columns = &self.columns;
        let node = listed.capacity;
        let mut facts = Vec::new();
        if !listed.reason.is_empty() {
            let reason = fit(&format!("   {}", listed.reason), columns.start - 1);
            facts.push(vec![Span::styled(reason, app.theme.level(listed.level))]);
        }
        let count = self.pod_count(node);
        if !count.content.is_empty() {
            facts.push(vec![Span::raw("   "), count, self.dim(" pods".into())]);
        }
        let mut facts = facts.into_iter();
        let has_summary = columns.consumers == 0 && consumers::count(app, node) > 0;
        let size = (columns.gauge, rows - usize::from(has_summary));
        let mut charts =
            Compute::ALL.map(|resource| history.chart(app, &node.node, resource, size));
        let mut lines = Vec::from_iter((0..size.1).map(|nth| {
            columns.row(facts.next().unwrap_or_default(), |resource| {
                let mut spans = std::mem::take(&mut charts[resource as usize][nth]);
                spans.extend(consumers::beside(
                    app,
                    node,
                    resource,
                    nth,
                    columns.consumers,
                ));
                spans
            })
        }));
        if has_summary {
            lines.push(self.summary(node, self.label()));
        }
        lines
    }

    /// Renders the time axis below the last charts.
    pub(super) fn axis(&self) -> Option<PaneLine> {
        let (Form::Charts(_), Some(history)) = (self.form, self.history) else {
            return None;
        };
        let axis = self.dim(history.axis(self.app, self.columns.gauge));
        let spans = self.columns.row(Vec::new(), |_| vec![axis.clone()]);
        Some(PaneLine::plain(Line::from(spans)))
    }
}
