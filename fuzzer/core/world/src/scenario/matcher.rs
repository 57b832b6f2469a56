//! How far one execution has matched its scenario.

use super::behavior::Trail;
use super::chosen::Chosen;
use super::course::{Course, Scenario};
use super::marks::Marks;
use super::partial::{self, Partial};
use super::stages::{Event, Stages, Subject};
use crate::schedule::choice::Choice;
use crate::schedule::choice::ChoiceKind::Crash;
use crate::schedule::vocabulary::Vocabulary;
use crate::schedule::vocabulary::shape::FieldValue;
use misrule_models::NodeId;
use std::sync::Arc;

/// An event of the next stage, or one that the stage forbids.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Wanted<'a> {
    /// What happens.
    pub subject: &'a Subject,
    /// Bit set of the nodes at which it may happen. It may have bits beyond the last node.
    pub nodes: u64,
    /// The same for the other end of a message or a link.
    pub peers: u64,
    /// What a request must have.
    pub fields: &'a [FieldValue],
}

impl Wanted<'_> {
    /// A request or a failpoint, with the values that the event names.
    pub fn with_fields(&self, choice: Choice) -> Choice {
        let put = |value| self.fields.iter().fold(value, |value, field| field.put_into(value));
        match (choice, self.subject) {
            (Choice::Request { node, operation, argument, client }, _) => {
                Choice::Request { node, operation, argument: put(argument), client }
            }
            (_, Subject::Fault(_, Some((_, named)))) if let Some(failpoint) = choice.failpoint() => {
                named.put_into(failpoint).at(choice.about().0)
            }
            _ => choice,
        }
    }

    /// Whether the choice itself is this event, or sets it up.
    pub fn is(&self, choice: Choice, vocabulary: &Vocabulary) -> bool {
        let Some(chosen) = Chosen::of(choice, vocabulary) else { return false };
        let is_step = *self.subject == Subject::Step && (choice.caller().is_some() || choice.kind() == Crash);
        let has_peer = chosen.peer.is_none_or(|peer| self.peers >> peer & 1 != 0);
        let has_fields = self.fields.iter().all(|field| field.is_in(chosen.argument));
        (is_step || chosen.has(self.subject) && has_fields) && self.nodes >> chosen.node & 1 != 0 && has_peer
    }
}

/// How far an execution has matched its scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Matcher {
    scenario: Arc<Scenario>,
    /// For written stages. Those with the most stages come first.
    partials: Vec<Partial>,
    /// For a behavior.
    trail: Trail,
    /// Bit set of the subjects that have happened in the execution.
    heard: u64,
}

impl Matcher {
    pub(crate) fn new(scenario: Arc<Scenario>) -> Self {
        let trail = match &scenario.course {
            Course::Stages(_) => Trail::default(),
            Course::Behavior(behavior) => Trail::new(behavior),
        };
        Self { scenario, partials: vec![Partial::default()], trail, heard: 0 }
    }

    /// Takes the marks of a step, which ran this node.
    pub(crate) fn advance(&mut self, mut marks: Marks, ran: Option<NodeId>) {
        if self.is_complete() {
            return;
        }
        for heard in &mut marks.heard {
            heard.node = heard.node.or(ran);
            self.heard |= 1 << heard.subject;
        }
        match &self.scenario.course {
            Course::Stages(stages) => partial::advance(stages, &mut self.partials, &marks.heard),
            Course::Behavior(behavior) => {
                for candidates in &marks.states {
                    self.trail.advance(behavior, candidates);
                }
            }
        }
    }

    /// The scenario.
    pub fn scenario(&self) -> &Arc<Scenario> {
        &self.scenario
    }

    /// How many stages have matched. The number falls if an event happens that the next stage forbids.
    pub fn matched(&self) -> usize {
        self.partials.first().map_or(0, |partial| partial.matched).max(self.trail.matched)
    }

    /// What the search maximizes. Its remainder by one more than the stages is [`matched`](Self::matched).
    ///
    /// An execution that has skipped a state of a behavior may be in a dead end. So it ranks below any that
    /// has taken that state, however far it has come.
    pub fn height(&self) -> usize {
        let matched = self.matched();
        let unskipped = match self.scenario.course {
            Course::Stages(_) => 0,
            Course::Behavior(_) => self.trail.unskipped.min(matched),
        };
        unskipped * (self.scenario.stages() + 1) + matched
    }

    /// Whether all stages have matched. That stays so for the rest of the execution.
    pub fn is_complete(&self) -> bool {
        self.matched() == self.scenario.stages()
    }

    /// Whether the execution has left the behavior, or has had an event that the first stage forbids.
    pub fn is_astray(&self) -> bool {
        !self.is_complete() && (self.partials.is_empty() || self.trail.astray > 0)
    }

    /// Bit set of the [subjects](Scenario::subjects) that have happened.
    pub fn heard(&self) -> u64 {
        self.heard
    }

    /// The partial matches that have come furthest, unless the scenario is complete.
    fn leaders(&self) -> impl Iterator<Item = (&Stages, &Partial)> {
        let stages = match &self.scenario.course {
            Course::Stages(stages) if !self.is_complete() => Some(stages),
            _ => None,
        };
        let leaders = self.partials.iter().take_while(|partial| partial.matched == self.matched());
        leaders.filter_map(move |partial| Some((stages?, partial)))
    }

    /// The events of the next stage, once for each way in which the earlier ones have matched.
    pub fn wanted(&self) -> impl Iterator<Item = Wanted<'_>> {
        self.leaders().flat_map(|(stages, it)| resolved(stages, it, &stages.all[it.matched].events))
    }

    /// The events that must not happen before it.
    pub fn forbidden(&self) -> impl Iterator<Item = Wanted<'_>> {
        self.leaders().flat_map(|(stages, it)| resolved(stages, it, &stages.all[it.matched].without))
    }

    /// Bit set of the nodes at which the next stage may happen; 0 if that is not known.
    pub fn due(&self) -> u64 {
        match &self.scenario.course {
            Course::Stages(_) => self.wanted().fold(0, |set, wanted| set | wanted.nodes),
            Course::Behavior(behavior) => self.trail.due(behavior),
        }
    }

    /// For each stage that the last of these matchers has matched, the position of the one that matched it.
    /// They are those of one execution, after each of its steps.
    pub fn places(history: &[Self]) -> Vec<usize> {
        let Some(last) = history.last() else { return Vec::new() };
        let mut places = vec![0; last.matched()];
        let mut partial = last.partials.first().copied().unwrap_or_default();
        let mut matched = last.matched();
        for (at, before) in history[..history.len() - 1].iter().enumerate().rev() {
            // Other partial matches may have been further at the time, with other nodes.
            let leads_to_it =
                |it: &&Partial| it.matched <= matched && it.bindings.are_part_of(partial.bindings);
            partial = before.partials.iter().find(leads_to_it).copied().unwrap_or_default();
            let earlier = partial.matched.max(before.trail.matched).min(matched);
            places[earlier..matched].fill(at + 1);
            matched = earlier;
        }
        places
    }

    /// The names of nodes that the furthest match has decided, with their nodes.
    pub fn bindings(&self) -> Vec<(&str, NodeId)> {
        let (Course::Stages(stages), Some(partial)) = (&self.scenario.course, self.partials.first()) else {
            return Vec::new();
        };
        let names = stages.variables.iter().enumerate();
        names.filter_map(|(at, name)| Some((name.as_str(), partial.bindings.of_variable(at)?))).collect()
    }
}

fn resolved<'a>(
    stages: &'a Stages,
    partial: &'a Partial,
    events: &'a [Event],
) -> impl Iterator<Item = Wanted<'a>> {
    events.iter().map(|event| Wanted {
        subject: stages.subject(event),
        nodes: partial.bindings.nodes(event.node),
        peers: partial.bindings.nodes(event.peer),
        fields: &event.fields,
    })
}
