namespace WeightSwarm.Node.State.Settings;

/// <summary>One thing that the owner may set, and all that people are told of it. Immutable.</summary>
/// <param name="Name">As in the file: the section, a dot, and the key.</param>
/// <param name="Kind">What it may be.</param>
/// <param name="Standard">What holds when nobody says anything, as it would be written; empty: nothing.</param>
/// <param name="Sentence">What it does, for the help, the sample file and the page of the docs.</param>
public sealed record Setting(string Name, SettingKind Kind, string Standard, string Sentence)
{
    /// <summary>The environment's variable; empty: none.</summary>
    public string Variable { get; init; } = "";

    /// <summary>The option of <c>weightswarm daemon</c>; empty: none.</summary>
    public string Flag { get; init; } = "";

    /// <summary>What its variable may not be counts as if nobody had set it: daemons started that way before there was
    /// this table.</summary>
    public bool IsLenient { get; init; }

    /// <summary>It may have several values.</summary>
    public bool IsList { get; init; }

    /// <summary>Changes hold without a restart.</summary>
    public bool IsLive { get; init; }

    /// <summary>Its section may be written several times, as <c>[[section]]</c>.</summary>
    public bool IsRepeated { get; init; }

    /// <summary>Its repeated section has no meaning without it.</summary>
    public bool IsNeeded { get; init; }

    /// <summary>A value to show, where <see cref="Standard"/> is none.</summary>
    public string Example { get; init; } = "";

    /// <summary>What stands in brackets above it.</summary>
    public string Section => Name[..Name.LastIndexOf('.')];

    /// <summary>What stands before the equals sign.</summary>
    public string Key => Name[(Name.LastIndexOf('.') + 1)..];
}
