//! The record `s` of a step.

use crate::convert::Converter;
use misrule_tla::{Shape, Spec, Value};
use misrule_world::NodeId;
use misrule_world::observe::{Datum, Event, Step, StepKind, Values};
use std::rc::Rc;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Field {
    Kind,
    Node,
    Name,
    During,
    Got,
    Sent,
    Answers,
    Events,
    Now,
    Views,
    Up,
}

const FIELDS: [(Field, &str); 11] = [
    (Field::Kind, "kind"),
    (Field::Node, "node"),
    (Field::Name, "name"),
    (Field::During, "during"),
    (Field::Got, "got"),
    (Field::Sent, "sent"),
    (Field::Answers, "answers"),
    (Field::Events, "events"),
    (Field::Now, "now"),
    (Field::Views, "views"),
    (Field::Up, "up"),
];

/// The fields of a [`Step`] other than its values.
#[derive(Clone, Copy)]
pub(crate) struct Head {
    kind: StepKind,
    during: StepKind,
    node: NodeId,
    name: &'static str,
    nodes: NodeId,
    up: u64,
}

impl Head {
    pub(crate) fn of(step: &Step<'_>) -> Self {
        let Step { kind, during, node, name, nodes, up, .. } = *step;
        Self { kind, during, node, name, nodes, up }
    }
}

/// Makes the records of one world's steps.
pub(crate) struct Records {
    fields: Vec<Field>,
    shape: Shape,
    parts: Parts,
}

struct Parts {
    converter: Converter,
    event: Shape,
    /// Each node's view when it was last converted.
    views: Vec<Option<(Datum, Value)>>,
    /// Bit set of the nodes whose view has not changed since.
    current: u64,
}

impl Records {
    /// Unless `every_field` is asked for, records lack the fields whose names are nowhere in the user's
    /// files.
    pub(crate) fn new(spec: Rc<Spec>, every_field: bool) -> Self {
        let is_read = |(field, name): &(Field, &str)| match field {
            // The follower reads these itself.
            Field::Kind | Field::Node | Field::Events => true,
            _ => every_field || spec.mentions(name),
        };
        let (fields, names): (Vec<_>, Vec<_>) = FIELDS.into_iter().filter(is_read).unzip();
        let shape = spec.shape(&names);
        let event = spec.shape(&["name", "args"]);
        Self {
            fields,
            shape,
            parts: Parts { converter: Converter::new(spec), event, views: Vec::new(), current: 0 },
        }
    }

    /// Marks all cached views as outdated. Call it if the next step does not follow the last one.
    pub(crate) fn invalidate_views(&mut self) {
        self.parts.current = 0;
    }

    pub(crate) fn of(&mut self, step: Head, events: &[Event], values: &dyn Values) -> Value {
        self.parts.views.resize(usize::from(step.nodes), None);
        self.parts.current &= !(1 << step.node);
        self.shape.record(self.fields.iter().map(|field| self.parts.field(*field, step, events, values)))
    }
}

impl Parts {
    fn field(&mut self, field: Field, step: Head, events: &[Event], values: &dyn Values) -> Value {
        let converter = &mut self.converter;
        let number = |node: NodeId| Value::Int(i64::from(node) + 1);
        match field {
            Field::Kind => converter.string(step.kind.word()),
            Field::Node => number(step.node),
            Field::Name => converter.string(step.name),
            Field::During => converter.string(step.during.word()),
            Field::Got => converter.value(&values.got()),
            Field::Sent => converter.value(&values.sent()),
            Field::Answers => converter.value(&values.answers()),
            Field::Events => Value::sequence(events.iter().map(|event| {
                self.event.record([converter.string(&event.name), converter.sequence(&event.args)])
            })),
            Field::Now => self.view(step.node, values),
            Field::Views => Value::sequence((0..step.nodes).map(|node| self.view(node, values))),
            Field::Up => Value::set((0..step.nodes).filter(|node| step.up & 1 << node != 0).map(number)),
        }
    }

    fn view(&mut self, node: NodeId, values: &dyn Values) -> Value {
        let known = &mut self.views[usize::from(node)];
        if let Some((_, value)) = known.as_ref().filter(|_| self.current & 1 << node != 0) {
            return value.clone();
        }
        let datum = values.view(node);
        let value = match known {
            Some((old, was)) => self.converter.reconvert(&datum, old, was),
            None => self.converter.value(&datum),
        };
        *known = Some((datum, value.clone()));
        self.current |= 1 << node;
        value
    }
}
