using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

/// <summary>Maps diagnostics to control API replies.</summary>
public static class DiagnosticMapper
{
    /// <summary>Converts a diagnostic to its control API message.</summary>
    public static TroubleInfo Map(Diagnostic diagnostic) => new()
    {
        Name = diagnostic.Kind.Name,
        Gravity = SeverityText.Format(diagnostic.Kind.Severity),
        About = diagnostic.About,
        Brief = diagnostic.Kind.Brief,
        Text = diagnostic.Text,
        Remedy = diagnostic.Remedy,
        Command = diagnostic.Command,
        NextStep = diagnostic.IsNextStep,
        SinceMs = (ulong)diagnostic.SinceMs,
        Choices = { Map(diagnostic.Remedies) },
    };

    /// <summary>Converts the choices of a remedy to their control API messages.</summary>
    public static IEnumerable<RemedyChoiceInfo> Map(RemedyList remedies) => remedies.Choices.Select(Map);

    private static RemedyChoiceInfo Map(RemedyChoice choice) => new()
    {
        Text = choice.Text,
        Action = choice.Action?.Kind.ToName() ?? "",
        Label = choice.Action?.Label ?? "",
        Note = choice.Note,
        Subjects = { choice.Action?.Subjects ?? [] },
        Value = choice.Action?.Value ?? "",
    };
}
