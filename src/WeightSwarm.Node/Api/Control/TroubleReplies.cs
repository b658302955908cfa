using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Maps diagnostics to control API replies.</summary>
public static class TroubleReplies
{
    /// <summary>Maps one diagnostic.</summary>
    public static TroubleInfo Of(Trouble trouble) => new()
    {
        Name = trouble.Kind.Name,
        Gravity = TroubleWords.Of(trouble.Kind.Gravity),
        About = trouble.About,
        Brief = trouble.Kind.Brief,
        Text = trouble.Text,
        Remedy = trouble.Remedy,
        Command = trouble.Command,
        SinceMs = (ulong)trouble.SinceMs,
    };
}
