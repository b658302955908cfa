using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Api.Dashboard.Sections;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Models;

/// <summary>How one model is, in a sentence.</summary>
internal static class ModelAnswer
{
    /// <param name="show">What <c>show</c> says.</param>
    /// <param name="health">What <c>health</c> says; null: others watch the model.</param>
    public static Html Of(ShowReply show, ModelHealth? health)
    {
        var slash = show.Model.Name.IndexOf('/', StringComparison.Ordinal) + 1;
        return Html.Of($"""
            <section class="answer model-answer {Mood(health?.Risk)}" aria-labelledby="answer">
            <p class="small"><a href="/">All models</a></p>
            <h1 id="answer"><bdi><span>{show.Model.Name[..slash]}</span><wbr>{show.Model.Name[slash..]}</bdi></h1>
            {(health is null ? Html.Of($"<p class=\"lead\">Other nodes look after this model.</p>") : Html.Of($"""
                <p class="lead">{Words(health)}</p>
                {CopyDrawing.Of(CopyCount.Of(health, show.Read))}
                """))}
            <p class="small">{ByteSize.Format(show.Model.Bytes)}; {Here(show.Model)}.</p>
            </section>
            """);
    }

    private static string Mood(string? risk) => risk switch
    {
        "lost" or "critical" => "danger",
        "endangered" or "thin" => "care",
        _ => "well",
    };

    private static string Words(ModelHealth health)
    {
        var (there, wanted) = (health.Counted, health.TargetCopies);
        var state = health.Risk switch
        {
            "lost" => "Of some of its parts there is no copy left that counts.",
            "critical" => "There is one copy left.",
            "safe" => wanted == 1 ? "The one wanted copy is there." : $"All {wanted} wanted copies are there.",
            _ => $"{there} of {wanted} wanted copies are there.",
        };
        var next = health.Fetching == 1 ? " Another is on its way." : health.Fetching > 1 ? " Others are on their way."
            : there >= wanted || health.WantedByNobody.Length == 0 ? ""
            : $" Nobody takes another: {health.WantedByNobody}.";
        return (health.Origin is { ExtraCopies: > 0 } origin ? $"It {origin.Words}. " : "") + state + next;
    }

    private static string Here(ModelInfo model) =>
        model.SlicesHeld == 0 ? "none of it is on this machine"
        : model.SlicesHeld == model.Slices ? "all of it is on this machine"
        : $"{model.SlicesHeld} of {model.Slices} parts are on this machine";
}
