using WeightSwarm.Control.Adding;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Adding;

/// <summary>A repository with all of its files in path order, and the request that adds the ticked ones.</summary>
internal sealed record RepositorySelection(HubModel Repository, HashSet<string> Ticked, AddRequest Request)
{
    /// <summary>The effects of adding the ticked files; null if there is a <see cref="Problem"/>.</summary>
    public PreviewReply? Preview { get; init; }

    /// <summary>Why these files cannot be added, such as a lack of space. Another selection may solve it.</summary>
    public CommandException? Problem { get; init; }
}

/// <summary>Lists the repository that the "Add a model" form names, and previews adding the selected files.</summary>
internal sealed class RepositoryLookup(
    HubClientFactory clients, HubAdder adder, AddReplyWriter replies, LiveSettings settings,
    AddPreviewHandler handler, TimeProvider time)
{
    // Hugging Face's rate limit lasts minutes, but reverse proxies time out after one minute.
    private static readonly TimeSpan _lookupTimeout = TimeSpan.FromSeconds(50);

    public Uri Hub => settings.Latest.Get<Uri>(SettingTable.DashboardHub);

    /// <exception cref="CommandException">The repository cannot be listed, or needs an access token.</exception>
    public async Task<RepositorySelection> LookUpAsync(FormValues form, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(_lookupTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        var command = $"`weightswarm add {ShellQuoting.Quote(form["model"])}`";
        try
        {
            return await SelectAsync(form, either.Token);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            throw new CommandException(
                ErrorCode.Timeout,
                $"{Hub.Host} is not responding, or its rate limit was reached: try again in a few minutes");
        }
        catch (CommandException e) when (e.Code == ErrorCode.Gated)
        {
            // The message ends with "and add it again".
            throw new CommandException(
                e, $"{e.Message} with {command}. The dashboard does not handle access tokens");
        }
    }

    private async Task<RepositorySelection> SelectAsync(FormValues form, CancellationToken cancellation)
    {
        var request = AddModelForm.ToRequest(form, Hub);
        var (choice, access) = clients.Parse(AddRequestMapper.ToHubRequest(request));
        using var client = clients.Create(choice, access, (wait, stop) => Task.Delay(wait, time, stop));
        var model = await new HubModelReader(client, choice, false).ReadAsync(cancellation);
        model = model with { Files = [.. model.Files.OrderBy(file => file.Path, StringComparer.Ordinal)] };
        var selection = new RepositorySelection(model, [], request);
        try
        {
            // The checkboxes hold positions, which have a meaning only within their commit.
            if (form["commit"] == model.Commit) ApplyCheckboxes(selection, choice, [.. form.GetAll("file")]);
            var (plan, related) = await adder.PreviewAsync(AddRequestMapper.ToHubRequest(request), cancellation);
            var preview = await replies.MapAsync([(AddModelPreviewMapper.Map(plan), related)], cancellation);
            preview.Needed = await handler.PreviewNeededAsync(preview, request.FromHub, cancellation);
            return selection with { Ticked = [.. plan.Model.Files.Select(file => file.Path)], Preview = preview };
        }
        catch (CommandException e) when (e.Code != ErrorCode.Gated)
        {
            return selection with { Problem = e };
        }
    }

    /// <summary>Replaces any patterns, path or quantisation in the request with the ticked files.</summary>
    private static void ApplyCheckboxes(
        RepositorySelection selection, HubModelReference choice, HashSet<string> positions)
    {
        var (model, ticked, request) = selection;
        ticked.UnionWith(model.Files.Where((_, index) => positions.Contains($"{index}")).Select(file => file.Path));
        if (ticked.Count == 0) throw new CommandException(ErrorCode.Empty, "no file is selected: tick at least one");
        (request.FromHub.Model, request.Revision) = (choice.Model, Uri.EscapeDataString(choice.Revision));
        request.FromHub.Files.Clear();
        if (ticked.Count < model.Files.Length) request.FromHub.Files.Add(ticked.Select(path => $"/{path}"));
    }
}
