namespace WeightSwarm.Cli.Setup;

/// <summary>The command-line options of <c>setup</c>. An omitted option is null, and may be prompted for.</summary>
internal sealed record SetupOptions
{
    /// <summary>The value of <c>--donate</c> and <c>--user</c> that skips the step.</summary>
    public const string None = "none";

    public string? Invite { get; init; }

    /// <summary>Addresses of network members to try besides those in the invite, as HOST or HOST:PORT.</summary>
    public IReadOnlyList<string> At { get; init; } = [];

    /// <summary>Name of the network to create.</summary>
    public string? Create { get; init; }

    /// <summary>This node's display name.</summary>
    public string? Name { get; init; }

    public bool Private { get; init; }

    /// <summary>
    /// The amount of space to donate, written as for the <c>donate</c> command, or <see cref="None"/>.
    /// </summary>
    public string? Donate { get; init; }

    /// <summary>Absolute path of the donated folder.</summary>
    public string? Folder { get; init; }

    /// <summary>The account that will be allowed to control the service, or <see cref="None"/>.</summary>
    public string? User { get; init; }

    public bool? SingleCopy { get; init; }

    /// <summary>Whether to use defaults instead of prompting for options that were not given.</summary>
    public bool Yes { get; init; }
}
