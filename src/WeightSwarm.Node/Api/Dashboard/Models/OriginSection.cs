using System.Globalization;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Api.Dashboard.Sections;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Models;

/// <summary>Where a model came from, and what proves it.</summary>
internal static class OriginSection
{
    /// <param name="show">What <c>show</c> says.</param>
    /// <param name="proof">What its proof shows; null while it is being checked.</param>
    /// <param name="origin">What has become of it there; null while nobody can tell.</param>
    /// <param name="now">The time.</param>
    public static Html Of(ShowReply show, ProofInfo? proof, OriginInfo? origin, DateTimeOffset now) => Html.Of($"""
        <section class="card" aria-labelledby="origin">
        <h2 id="origin">Where it came from</h2>
        <dl class="facts">
        {Fact("From", Address(show.Model.Source))}
        {(show.Model.Origin == show.Model.Source ? Html.None : Fact("Files at", Address(show.Model.Origin)))}
        {Fact("Last look", origin is null ? "" : $"{Say.Ago(origin.LookedMs, now)}: it {origin.Words}")}
        {Fact("Licence", show.Model.Licence)}
        {Fact("Version", show.Model.Revision)}
        {Fact("Proof", show.ProofKept ? Of(proof) : Html.Of($"None was kept when it was added."))}
        </dl>
        </section>
        """);

    /// <summary>One row of a list of facts; nothing where there is nothing to say.</summary>
    public static Html Fact(string name, Html value) =>
        value.IsEmpty ? Html.None : Html.Of($"<div><dt>{name}</dt><dd>{value}</dd></div>");

    /// <summary>The same of a text.</summary>
    public static Html Fact(string name, string text) =>
        Fact(name, text.Length == 0 ? Html.None : Html.Of($"<bdi>{text}</bdi>"));

    private static Html Of(ProofInfo? proof)
    {
        if (proof is null) return Html.Of($"Being checked…");
        if (proof.Problem.Length > 0) return Html.Of($"{Sentence.Of(proof.Problem)}.");
        var date = proof.CommittedMs == 0 ? "" : DateTimeOffset.FromUnixTimeMilliseconds((long)proof.CommittedMs)
            .ToString("', of 'd MMMM yyyy", CultureInfo.InvariantCulture);
        return Html.Of($"""
            Its {Plural.Format(proof.Files, "file")} are those of the commit {proof.Commit[..12]}{date}
            {(proof.Title.Length == 0 ? Html.None : Html.Of($"<q><bdi>{proof.Title}</bdi></q>"))}
            """);
    }

    /// <summary>What a curator wrote: a link only where it is the address of a page.</summary>
    private static Html Address(string text) =>
        text.Length == 0 ? Html.None
        : Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri.Scheme is "https" or "http" ? Html.Of(
            $"<a href=\"{text}\" rel=\"noreferrer noopener external\"><bdi>{text}</bdi></a>")
        : Html.Of($"<bdi>{text}</bdi>");
}
