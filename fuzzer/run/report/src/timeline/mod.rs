//! Arranges a trace of servers by simulated time, for the top of its page.

mod bands;
mod calls;
mod lines;

use crate::values::Failure;
use bands::{Band, Bands};
use calls::{Call, Calls};
use lines::Line;
use serde::Serialize;

/// A point in an execution.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
struct Moment {
    /// Simulated milliseconds.
    time: u64,
    /// Orders the moments that have the same time, since many steps take none.
    order: usize,
    step: usize,
}

impl Moment {
    fn advance(&mut self, time: u64) {
        self.time = time;
        self.order += 1;
    }
}

#[derive(Serialize)]
pub(crate) struct Timeline<'a> {
    calls: Vec<Call<'a>>,
    bands: Vec<Band>,
    lines: Vec<Line<'a>>,
    end: Moment,
}

impl<'a> Timeline<'a> {
    /// `None` unless the nodes are servers.
    pub(crate) fn of(failure: &'a Failure) -> Option<Self> {
        failure.steps.first()?;
        let mut calls = Calls::default();
        let mut bands = Bands::default();
        let mut now = Moment::default();
        for step in &failure.steps {
            let events = step.events.as_ref()?;
            now.step = step.number;
            calls.begin_step(step, now);
            bands.begin_step(step, now);
            for event in &events.list {
                now.advance(event.time);
                calls.follow(step, event, now);
                bands.follow(event, now);
            }
            now.advance(events.until);
            bands.end_step(step, now);
        }
        Some(Self {
            calls: calls.finish(failure),
            bands: bands.finish(failure.nodes),
            lines: lines::of(&failure.steps),
            end: now,
        })
    }
}
