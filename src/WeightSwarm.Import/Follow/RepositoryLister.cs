using System.Text.Json;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Runtime;
using static WeightSwarm.Import.Hubs.HubJsonParser;

namespace WeightSwarm.Import.Follow;

/// <summary>
/// Lists the public models of a rule's organisation or collection. Its methods throw <see cref="CommandException"/> if
/// the server fails.
/// </summary>
internal sealed class RepositoryLister(HubClient client, HubModelReference target, FollowState state)
    : IRepositoryLister
{
    private const int MaxRepositories = 20_000, MaxPages = 1_000;

    // With any other order, a row that moves between two pages is missed.
    private const string Query = "sort=createdAt&limit=1000&expand=sha&expand=private&expand=gated&expand=disabled" +
        "&expand=likes&expand=createdAt&expand=lastModified&expand=tags&expand=cardData";

    public async Task<IReadOnlyList<ListedRepository>> ListAsync(FollowRule rule, CancellationToken cancellation)
    {
        var page = new Uri(
            target.Hub.Root,
            rule.Organisation is { } author ? $"api/models?author={author}&{Query}" : $"api/{rule.Source}");
        List<ListedRepository> listing = [];
        var pages = new ListingPages(target, $"the models of {rule.Source}", key: "id");
        while (page is not null)
        {
            (var json, page) = await client.GetJsonAsync(page, cancellation);
            using (json)
            {
                pages.Add(ReadRows(json.RootElement));
                foreach (var row in ReadRows(json.RootElement))
                    if (Read(row) is { } listed && rule.Covers(listed.Name)
                        && await CompleteAsync(listed, cancellation) is var complete && rule.Covers(complete.Name))
                        listing.Add(complete);
            }
            if (listing.Count > MaxRepositories || pages.Count > MaxPages)
                throw new CommandException(
                    ErrorCode.TooManyModels,
                    $"{rule.Source} has more than {MaxRepositories} repositories or {MaxPages} pages of them: " +
                    "follow a part, as in 'ORG/NAME*'");
        }
        return listing;
    }

    public Task<ListedRepository?> DescribeAsync(string name, CancellationToken cancellation) =>
        DescribeAsync(name, revision: "", cancellation);

    /// <summary>Describes a branch, tag or commit; null if it does not exist or is not public.</summary>
    public async Task<ListedRepository?> DescribeAsync(string name, string revision, CancellationToken cancellation)
    {
        try
        {
            using var json = (await client.GetJsonAsync(target.Hub.GetInfoUrl(name, revision), cancellation)).Json;
            return Read(json.RootElement);
        }
        catch (CommandException e) when (e.ExitCode is ExitCode.NotFound or ExitCode.Refused)
        {
            return null;
        }
    }

    /// <summary>Returns the server's spelling of an organisation, since listings are case-sensitive; or null.</summary>
    public async Task<string?> FindSpellingAsync(string organisation, CancellationToken cancellation)
    {
        var url = new Uri(target.Hub.Root, $"api/models?search={organisation}/&limit=100");
        using var json = (await client.GetJsonAsync(url, cancellation)).Json;
        return ReadRows(json.RootElement).Select(row => Read(row)?.Name.Split('/')[0])
            .FirstOrDefault(found => organisation.Equals(found, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>Reads a row of a listing, or a model's description; null if it is private or malformed.</summary>
    public static ListedRepository? Read(JsonElement row)
    {
        bool IsSet(string name) =>
            GetValue(row, name).ValueKind is not (JsonValueKind.False or JsonValueKind.Undefined or JsonValueKind.Null);

        if (ModelName.Parse(ReadString(row, "id"), out _) is not { } name || IsSet("private")) return null;
        var (commit, card) = (ReadString(row, "sha"), GetValue(row, "cardData"));
        var licence = ModelLicence.ParseTag(ReadLicences(card, row), ReadString(card, "license_name"));
        var likes = GetValue(row, "likes") is { ValueKind: JsonValueKind.Number } number
            && number.TryGetUInt32(out var count) ? count : 0;
        return new ListedRepository(
            name.ToString(), ModelName.IsCommit(commit) && !IsSet("disabled") ? commit : "", licence,
            IsSet("gated"), likes, ReadTime(row, "createdAt"), ReadTime(row, "lastModified"))
        {
            Id = ReadId(row),
        };
    }

    private IEnumerable<JsonElement> ReadRows(JsonElement root)
    {
        var isCollection = state.Rule.Organisation is null;
        return (isCollection ? GetValue(root, "items") : root) is { ValueKind: JsonValueKind.Array } rows
            ? rows.EnumerateArray().Where(row => !isCollection || ReadString(row, "type") == "model")
            : throw NotAHubError(target, "the list of models is invalid");
    }

    /// <summary>Adds the commit and licence, which a collection omits. Only a changed model costs a request.</summary>
    private async Task<ListedRepository> CompleteAsync(ListedRepository listed, CancellationToken cancellation)
    {
        if (listed.IsServed) return listed;
        var known = state.Repositories.GetValueOrDefault(listed.Name)?.Listed;
        if (known is { ModifiedMs: > 0, IsServed: true } && known.ModifiedMs == listed.ModifiedMs)
            return known with { Likes = listed.Likes, IsGated = listed.IsGated };
        // The id in a collection is that of the item, not of the repository.
        var unavailable = listed with { Id = null };
        try
        {
            return await DescribeAsync(listed.Name, cancellation) ?? unavailable;
        }
        catch (CommandException e) when (e.Code == ErrorCode.HubUnreachable && state.WasChecked)
        {
            // One repository's failure must not hide the others. It is described again at the next check.
            return known ?? unavailable;
        }
    }
}
