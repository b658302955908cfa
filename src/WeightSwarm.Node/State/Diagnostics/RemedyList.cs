namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>
/// One way to fix a problem. <c>Text</c> is for a terminal, with commands in backticks. If there is an
/// <c>Action</c>, the dashboard shows its button and the <c>Note</c> instead. Neither text ends in a full stop.
/// </summary>
public sealed record RemedyChoice(string Text, RemedyAction? Action = null, string Note = "")
{
    /// <summary>The text between the previous choice and this one in a terminal.</summary>
    public string Separator { get; init; } = ". ";
}

/// <summary>The choices for fixing a problem, harmless ones first. Lists with the same text are equal.</summary>
public sealed record RemedyList(ImmutableArray<RemedyChoice> Choices)
{
    /// <summary>The list for a problem that needs no action.</summary>
    public static RemedyList None { get; } = new(ImmutableArray<RemedyChoice>.Empty);

    /// <summary>All choices as sentences for a terminal, without a final full stop.</summary>
    public string Text => string.Concat(Choices.Where(choice => choice.Text.Length > 0)
        .Select((choice, index) => index == 0 ? choice.Text : choice.Separator + choice.Text));

    /// <inheritdoc cref="FromString"/>
    public static implicit operator RemedyList(string text) => FromString(text);

    /// <summary>Creates a choice that the daemon cannot carry out, such as mounting a disk.</summary>
    public static RemedyList FromString(string text) =>
        text.Length == 0 ? None : new(ImmutableArray.Create(new RemedyChoice(text)));

    /// <summary>Appends further choices, which follow <paramref name="separator"/> in a terminal.</summary>
    public RemedyList Or(RemedyList more, string separator = ". ") => more.Choices.IsEmpty ? this
        : new(Choices.AddRange(more.Choices.SetItem(0, more.Choices[0] with { Separator = separator })));

    /// <summary>Whether one of the choices has an action of this kind.</summary>
    internal bool Offers(RemedyActionKind kind) => Choices.Any(choice => choice.Action?.Kind == kind);

    /// <summary>Keeps the text, and drops the actions unless this node may carry them out.</summary>
    public RemedyList WithButtonsIf(bool isAllowed) =>
        isAllowed ? this : new(ImmutableArray.CreateRange(Choices, choice => choice with { Action = null }));

    /// <summary>Returns the list with its first letter in upper case.</summary>
    public RemedyList Capitalise() => Choices.IsEmpty ? this
        : new(Choices.SetItem(0, Choices[0] with { Text = SentenceFormatter.Capitalise(Choices[0].Text) }));

    /// <inheritdoc/>
    public bool Equals(RemedyList? other) => other?.Text == Text;

    /// <inheritdoc/>
    public override int GetHashCode() => Text.GetHashCode(StringComparison.Ordinal);

    /// <inheritdoc cref="Text"/>
    public override string ToString() => Text;
}
