using System.Collections.Concurrent;
using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Follow;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>add ORG/MODEL…</c>: has the daemon download models from Hugging Face and add them.</summary>
internal static class HubAddRunner
{
    // Each model costs several requests to the hub before the first one is added.
    private const int MaxModels = 10_000, MaxListChars = 2 << 20;

    private sealed record ModelAddOutcome(AddResult? Result, CommandException? Problem);

    /// <summary>
    /// Returns the arguments of <c>add</c> followed by the lines of the list file (empty path for none), without
    /// duplicates. Throws if there are no models or more than 10,000, or the file is unreadable or exceeds 2 MiB.
    /// </summary>
    public static string[] MergeListFile(string[] arguments, string file)
    {
        string[] all = [.. arguments.Union(file.Length > 0 ? ReadListFile(file) : []).Take(MaxModels + 1)];
        if (all.Length > MaxModels)
            throw CommandException.Usage("one command adds at most 10,000 models; split the list");
        if (all.Length > 0) return all;
        throw CommandException.Usage(
            file.Length > 0 ? $"'{file}' lists no models: write one ORG/MODEL per line"
                : "nothing to add: specify ORG/MODEL, a PATH, or --from FILE with one model per line; see " +
                    "'weightswarm add --help'");
    }

    /// <summary>
    /// Returns the arguments of <c>add</c> if they name Hugging Face models or a torrent, or an empty array for a local
    /// path. An argument other than a torrent counts as a path if it exists on disk or <c>--name</c> is given.
    /// </summary>
    /// <exception cref="CommandException">There are several arguments and one is a path or a torrent.</exception>
    public static string[] SelectRemoteModels(string[] arguments, string name, bool hasHub)
    {
        if (arguments.Any(TorrentArgument.IsTorrent))
            return arguments.Length == 1 ? arguments : throw CommandException.Usage(
                "add torrents one at a time, each with its own --name");
        var models = name.Length > 0 ? []
            : arguments.Where(
                argument => !Path.Exists(argument)
                && (hasHub || HubReferenceDetector.IsModelReference(argument)
                    || FollowSource.IsGroup(argument, hub: "")))
                .ToArray();
        if (models.Length == arguments.Length || arguments.Length == 1) return models;
        throw CommandException.Usage(
            $"'{arguments.Except(models).First()}' is a path: add paths one at a time; only Hugging Face models can " +
            "be added together");
    }

    /// <summary>
    /// Downloads and adds models, and prints their results after those of models added earlier by this command.
    /// </summary>
    /// <exception cref="CommandException">The command was interrupted; the jobs keep running.</exception>
    public static async Task<ExitCode> FetchAsync(
        DaemonConnection daemon, CliSession session, IReadOnlyList<AddRequest> requests,
        IReadOnlyList<AddResult> earlier)
    {
        var jobs = new ConcurrentDictionary<string, JobInfo>();
        var printer = session.Terminal.ErrorIsTerminal ? null : new JobWaitReasonPrinter(session);
        try
        {
            // Start all jobs now, so that the terminal can be closed before the first one finishes.
            var outcomes = await ProgressDisplay.ShowAsync(session.Terminal, report => Task.WhenAll(requests.Select(
                request => AddAsync(daemon, request, job =>
                {
                    printer?.Observe(job);
                    Report(report, jobs, request.Path, job);
                }))));
            return Print(session, requests, outcomes, earlier);
        }
        catch (Exception) when (session.Cancellation.IsCancellationRequested)
        {
            throw CreateInterruptError(await GetUnfinishedJobsAsync(daemon));
        }
    }

    // Progress events are not enough: a job starts before its first event arrives. Empty if the daemon does not reply.
    private static async Task<JobInfo[]> GetUnfinishedJobsAsync(DaemonConnection daemon)
    {
        try
        {
            var reply = await daemon.Client.JobsAsync(new JobsRequest(), daemon.UnaryAfterInterrupt());
            return [.. reply.Jobs.Where(job => job.EndedMs == 0 && !job.Preview)];
        }
        catch (RpcException)
        {
            return [];
        }
    }

    private static CommandException CreateInterruptError(JobInfo[] unfinished) => new(
        ErrorCode.Interrupted, unfinished switch
        {
            [] => "interrupted: if a download has started, the daemon finishes it and publishes the model; check " +
                "with 'weightswarm jobs'",
            [var job] => $"the daemon is still downloading {job.Model} and will publish it: 'weightswarm jobs' shows "
                + $"progress, and 'weightswarm jobs cancel {job.Number}' cancels it",
            _ => "the daemon is still downloading these models and will publish them; 'weightswarm jobs' shows "
                + "progress. To cancel one:",
        })
    {
        Details = unfinished.Length > 1
            ? [.. unfinished.Select(job => $"{job.Model}: weightswarm jobs cancel {job.Number}")]
            : [],
    };

    private static IEnumerable<string> ReadListFile(string file)
    {
        try
        {
            var text = BoundedFileReader.ReadText(file, MaxListChars, mayWait: true) ?? throw new IOException(
                "it is larger than 2 MiB; specify a text file with at most 10,000 models, one per line");
            return text.Split('\n', '\r').Select(line => line.Split('#')[0].Trim()).Where(line => line.Length > 0);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw CommandException.Usage($"cannot read the list '{file}': {e.Message}");
        }
    }

    private static ExitCode Print(
        CliSession session, IReadOnlyList<AddRequest> requests, ModelAddOutcome[] outcomes,
        IReadOnlyList<AddResult> earlier)
    {
        if (outcomes is [{ Problem: { } only }] && earlier.Count == 0) throw only;
        var worst = ExitCode.Ok;
        foreach (var (request, outcome) in requests.Zip(outcomes))
        {
            if (outcome.Problem is not { } problem) continue;
            session.PrintMessage(AddModelPreviewReport.FormatProblem(request.Path, problem.Message));
            if (worst == ExitCode.Ok) worst = problem.ExitCode;
        }
        AddedModelsReport.Print(
            session, [.. earlier, .. outcomes.Select(outcome => outcome.Result).OfType<AddResult>()],
            [.. requests.Where((_, index) => outcomes[index].Result is not null).Select(request => request.Path)]);
        var isIncomplete = outcomes.Any(outcome => outcome.Result is { Missing.Count: > 0 });
        return worst == ExitCode.Ok && isIncomplete ? ExitCode.Incomplete : worst;
    }

    private static async Task<ModelAddOutcome> AddAsync(
        DaemonConnection daemon, AddRequest request, Action<JobInfo> report)
    {
        try
        {
            using var call = daemon.Client.Add(request, daemon.Streaming());
            AddResult? result = null;
            await foreach (var step in call.ResponseStream.ReadAllAsync())
            {
                result = step.Result ?? result;
                if (step.Job is not null) report(step.Job);
            }
            return new ModelAddOutcome(result ?? throw DaemonErrorMapper.NoResult("add"), null);
        }
        catch (CommandException e)
        {
            return new ModelAddOutcome(null, e);
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Cancelled)
        {
            return new ModelAddOutcome(null, DaemonErrorMapper.From(e));
        }
    }

    private static void Report(
        ProgressDisplay.ProgressCallback report, ConcurrentDictionary<string, JobInfo> jobs, string model, JobInfo job)
    {
        jobs[model] = job;
        var all = jobs.Values.ToList();
        var activity = all.Count > 1 ? $"{job.Phase} {all.Count} models"
            : job.Reason.Length > 0 ? job.Reason : $"{job.Phase} {job.Model}";
        report(activity, (ulong)all.Sum(j => (long)j.BytesDone), (ulong)all.Sum(j => (long)j.BytesTotal));
    }

    /// <exception cref="CommandException">An option does not apply to this kind of download.</exception>
    public static AddRequest CreateRequest(AddCommand.Options options, string model, CliSession session)
    {
        // In Hugging Face's client, --include selects files, and a user who expects that would publish all of them.
        if (options.Request.Include.Any(path => path.AsSpan().ContainsAny("*?") || ModelFileNames.IsWeightsName(path)))
            throw CommandException.Usage(
                $"for a download such as '{model}', --include takes only the path of a file that was left out as a " +
                "secret: use --files to select files");
        if (options.Anywhere)
            return new AddRequest(options.Request)
            {
                Path = model,
                FromAnywhere = new()
                {
                    Model = model,
                    Files = { CommonOptions.SelectFiles(model, options.Files) },
                },
            };
        var isTorrent = TorrentArgument.IsTorrent(model);
        var request = options.Request;
        var unsupported = request.Origin.Length > 0 ? "--origin"
            : isTorrent && request.Exclude.Count > 0 ? "--exclude"
            : isTorrent && options.WithNeeded ? "--with-needed"
            : isTorrent && options.Hub.Length > 0 ? "--hub" : isTorrent && options.Files.Length > 0 ? "--files" : null;
        if (unsupported is not null)
            throw CommandException.Usage(
                isTorrent ? $"{unsupported} cannot be used with a torrent, which is always added in full"
                    : $"{unsupported} applies only to folders, and '{model}' is not a path: use --files to select " +
                        "files from Hugging Face");
        if (isTorrent)
            return new AddRequest(request)
            {
                // Makes a daemon without torrent support report that the path does not exist.
                Path = "torrent:" + model,
                FromTorrent = TorrentArgument.ToSource(model),
            };
        var source = CreateSource(model, options.Hub, session);
        source.Files.AddRange(options.Files);
        // The path makes a daemon without Hugging Face support report an error.
        return new AddRequest(request) { Path = model, FromHub = source };
    }

    /// <summary>Adds the user's mirror, token and proxy to a name. <paramref name="hub"/> may be empty.</summary>
    public static HubSource CreateSource(string name, string hub, CliSession session)
    {
        var proxy = ProxyEnvironmentVariables.FromEnvironment(session.CallerEnvironment);
        return new HubSource
        {
            Model = name,
            Hub = hub,
            Endpoint = session.CallerEnvironment("HF_ENDPOINT") ?? "",
            Token = HubTokenFinder.Find(session, hub.Length > 0),
            Proxy = proxy == ProxyEnvironmentVariables.None ? null
                : new ProxyEnvironment { Https = proxy.Https, Http = proxy.Http, NoProxy = proxy.NoProxy },
        };
    }
}
