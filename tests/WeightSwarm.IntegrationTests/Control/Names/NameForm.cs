using static WeightSwarm.IntegrationTests.Control.Names.NameCatalogue;

namespace WeightSwarm.IntegrationTests.Control.Names;

/// <summary>One way to write a name, and its meaning as labels of <see cref="NameCatalogue"/> or as an error.</summary>
/// <param name="Text">What the user types.</param>
/// <param name="Commit">The commit that it leads to; several labels if that is split over selections.</param>
internal sealed record NameForm(string Text, string Commit)
{
    public const string Ambiguous = "2:ambiguous", NoModel = "3:no-such-model", NoFile = "3:no-such-file";

    public string Covers { get; init; } = Commit;

    /// <summary>The entries that a search lists; null if the form is not tried for searches and changes.</summary>
    public string? Matches { get; init; } = Commit;

    /// <summary>Whether it names only some of an entry's weights.</summary>
    public bool IsPartial { get; init; }

    public bool IsSubstitute { get; init; }

    /// <summary>Whether <c>add</c> tries it. A hub knows no IDs, abbreviations or substitute IDs.</summary>
    public bool IsOnHub { get; init; }

    /// <summary>Whether <c>adopt</c> tries it. A cache knows no IDs or former names.</summary>
    public bool IsInCache { get; init; }

    /// <summary>Whether it is used to accept a proposal, which can be done only once for each entry.</summary>
    public bool Accepts { get; init; }

    public bool IsError => Commit is NoModel or NoFile;

    public bool IsSplit => Commit.Contains(' ');

    public bool IsId => Text.Split('@')[0].All(char.IsAsciiHexDigit);

    /// <summary>The outcome for a command that needs exactly one entry.</summary>
    public string? OnlyMatch => IsPartial || Matches?.Contains(' ') == true ? Ambiguous : Matches;

    public static List<NameForm> List(NameCatalogue all)
    {
        const string Edited = "edited4 edited8", Split = "split4 split8";
        var (hub, version05Id) = (all.Hub.Url, ComputeVersion05Id(all["edited8"].Commit));
        return
        [
            new(Gpt2, "gpt2") { IsOnHub = true, IsInCache = true },
            new(OtherCase, "gpt2") { IsOnHub = true, IsInCache = true },
            // `add` leaves a legacy name to the hub's redirect, which the test hub lacks.
            new("gpt2", "gpt2") { IsInCache = true },
            new("GPT2", "gpt2") { IsInCache = true, Accepts = true },
            new(Former, "gpt2") { IsOnHub = true },
            new($"{Former}@v1", "gpt2"),
            new($"{Gpt2}@v1", "gpt2") { IsOnHub = true },
            new($"{Gpt2}@{all["gpt2"].Commit}", "gpt2") { IsOnHub = true, IsInCache = true },
            new("gpt2@v1:q4_k_m", "gpt2"),
            new($"{hub}/{Gpt2}", "gpt2") { IsOnHub = true, IsInCache = true },
            new("someone/gpt2", "decoy") { IsOnHub = true, IsInCache = true },
            new("models--someone--gpt2", "decoy") { IsInCache = true, Accepts = true },

            new("lab/revised", "new") { Matches = "old new", IsOnHub = true },
            new("lab/revised:Q4_K_M", "new") { Matches = null },
            new("lab/revised@v1", "old") { Accepts = true },
            new("lab/revised@main", "new"),
            new($"lab/revised@{all["new"].Commit[..8]}", "new") { Accepts = true },
            new($"lab/revised@{all["old"].Commit}", "old"),
            new($"lab/revised@ws/{all["old"].Commit[..8]}", "old"),
            new($"{hub}/lab/revised/tree/v1", "old"),
            new(all["old"].Id, "old"),

            new("lab/edited", "edited8") { Covers = Edited, Matches = Edited },
            new("lab/edited@main", "edited8") { Covers = Edited },
            .. new[] { all.SubstituteId, all.SubstituteId[..12], version05Id }.Select(id =>
                new NameForm($"lab/edited@{id}", "edited8") { Covers = Edited, Matches = Edited, IsSubstitute = true }),
            new($"lab/edited@{all["edited8"].Commit}", "edited8"),
            new("lab/edited:Q4_K_M", "edited4") { Accepts = true },
            new("LAB/Edited:Q8_0", "edited8") { Accepts = true },
            new($"{hub}/lab/edited/blob/main/{Q4}", "edited4"),
            new(all["edited4"].Id[..8], "edited4"),

            new("lab/split", Split),
            new($"lab/split@{all["split4"].Commit}", Split),
            new("lab/split:Q4_K_M", "split4") { IsOnHub = true },
            new($"{hub}/lab/split/resolve/main/{Q8}", "split8") { Accepts = true },

            new("whole", "whole") { Accepts = true },
            new("lab/whole:Q8_0", "whole") { IsPartial = true },
            new($"{hub}/lab/whole/blob/main/{Q4}", "whole") { IsPartial = true },

            // Removing one of an entry's commits has its own rules; see CommitRemovalTests.
            new("lab/card", "attached") { Covers = "card", Matches = "card" },
            new($"lab/card@{all["card"].Commit}", "card") { Matches = null },
            new($"{all["card"].Id}@{all["attached"].Commit}", "attached") { Covers = "card", Matches = null },
            new(all["card"].Id, "card") { Accepts = true },

            new("nobody/gpt2", NoModel),
            new("someone/gpt2@v1", NoModel),
            new("lab/edited:Q2_K", NoFile),
            new($"{hub}/lab/card/blob/main/{Q8}", NoFile) { Matches = null },
        ];
    }
}
