using WeightSwarm.Cli.Commands;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Service;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Setup;

/// <summary>The step of <c>setup</c> that asks which disk and how much space to donate, and donates it.</summary>
internal sealed class DiskSpaceDonationStep(CliSession session, HostMachine machine, SetupPrompt prompt)
{
    // The last disk or folder that was entered. If the question returns, Enter must not choose another disk.
    private string? _folderAnswer;

    /// <exception cref="CommandException">The value of <c>--donate</c> is not a size.</exception>
    public static void Validate(SetupOptions options)
    {
        if (options.Donate is { } size) ParseSize(size);
    }

    /// <summary>
    /// Donates the space given by <c>--donate</c>, or else asks how much. Returns the daemon's warnings.
    /// </summary>
    public async Task<IReadOnlyList<string>> RunAsync(SetupOptions options, StatusReply status)
    {
        if (options.Donate is { } given)
        {
            if (ParseSize(given) is not { } size) return [];
            var path = options.Folder ?? (session.CanAsk && !options.Yes && status.Donations.Count > 0
                ? await DonationFolderPrompt.AskAsync(session, mayAdd: true) : "");
            var reply = await DonateAsync(size with { Path = path }, options.Yes);
            if (path.Length == 0 && DonationFolderPrompt.GetWarning(reply) is { } warning) reply.Warnings.Add(warning);
            return reply.Warnings;
        }
        if (status.Donations.Count > 0 && options.Folder is null)
        {
            prompt.Introduce($"This node donates {SetupReport.FormatDonations(status.Donations)}.");
            if (!await prompt.ConfirmAsync("Donate space on another disk, or change the amount?", fallback: false))
                return [];
        }
        prompt.Introduce(
            "Models are stored in disk space that you donate. The node uses a folder of its own, never uses more " +
            "than you donate, and gives the space back when you ask.");
        // A container's disk was chosen when its volume was mounted.
        var disks = options.Folder is null && prompt.IsInteractive && !ContainerEnvironment.IsCurrent
            ? await OfferDisksAsync(status) : [];
        return await AskAndDonateAsync(options, status, disks);
    }

    /// <summary>Asks for a folder and a size until both are accepted, repeating only the rejected question.</summary>
    private async Task<IReadOnlyList<string>> AskAndDonateAsync(
        SetupOptions options, StatusReply status, IReadOnlyList<Disk> disks)
    {
        IReadOnlyList<string> warnings = [];
        var folder = disks.Count == 0 ? options.Folder ?? "" : null;
        string? keptSize = null;
        await prompt.RetryAsync(async () =>
        {
            folder ??= await AskFolderAsync(disks);
            if (folder is null) return;
            string suggested, answer;
            do
            {
                suggested = await SuggestSizeAsync(folder, status);
                // A size that was meant for another folder must not shrink an existing donation.
                if (suggested == SetupOptions.None) keptSize = null;
                answer = keptSize
                    ?? await prompt.AskAsync("Size to donate, such as 500GB or 50%, or 'none'", suggested);
                keptSize = null;
                if (Path.IsPathRooted(answer)) folder = _folderAnswer = Path.GetFullPath(answer);
            }
            while (Path.IsPathRooted(answer));
            if (ParseSize(answer) is not { } size) return;
            try
            {
                warnings = (await DonateAsync(size with { Path = folder }, options.Yes)).Warnings;
            }
            catch (Exception e) when (!IsAboutSize(e))
            {
                folder = null;
                // A suggestion fits only the disk that it was made for.
                keptSize = answer == suggested ? null : answer;
                throw;
            }
        });
        return warnings;
    }

    private static bool IsAboutSize(Exception e) =>
        DaemonErrorMapper.TryFrom(e) is { Code: ErrorCode.TooLarge or ErrorCode.TooSmall or ErrorCode.BadShare };

    /// <summary>Returns half of the free space, rounded down to two significant digits, such as "470GB".</summary>
    internal static string SuggestSize(long freeBytes)
    {
        var (megabytes, scale) = (freeBytes / 2 / 1_000_000, 1L);
        while (megabytes / scale >= 100) scale *= 10;
        return megabytes == 0 ? SetupOptions.None
            : ByteSize.FormatCompact(megabytes / scale * scale * 1_000_000).Replace(" ", "", StringComparison.Ordinal);
    }

    /// <summary>
    /// Parses the size to donate. Returns null for "none" or 0, which leaves any existing donation unchanged, whereas
    /// <c>donate 0</c> would end it.
    /// </summary>
    private static DonateArguments? ParseSize(string text)
    {
        if (text.Equals(SetupOptions.None, StringComparison.OrdinalIgnoreCase)) return null;
        var size = DonateArguments.Parse(text, null, null, out var problem);
        if (problem.Length > 0) throw CommandException.Usage(problem);
        return size.Bytes == 0 ? null : size;
    }

    /// <summary>Lists the disks to choose from. Returns none if the first donation can go only to one.</summary>
    private async Task<IReadOnlyList<Disk>> OfferDisksAsync(StatusReply status)
    {
        var disks = await DiskFinder.FindAsync(
            machine, status.StateFolder, session.Terminal.Clock, session.Cancellation);
        if (disks is [var only] && status.Donations.Count == 0)
        {
            session.PrintMessage(
                $"The disk has {ByteSize.FormatCompact(only.FreeBytes)} free. " +
                "To choose the folder, enter its full path.");
            return [];
        }
        var table = new Table(">#", "DISK", "TYPE", ">FREE");
        foreach (var (index, disk) in disks.Index())
            table.Add($"{index + 1}", disk.MountPoint, disk.Type, ByteSize.FormatCompact(disk.FreeBytes));
        session.Terminal.CreateErrorOutput().Table(table);
        return disks;
    }

    /// <summary>Returns an absolute path, an empty string for the default folder, or null for no donation.</summary>
    private async Task<string?> AskFolderAsync(IReadOnlyList<Disk> disks)
    {
        var answer = disks.Count == 0 ? await prompt.AskAsync("A folder's full path, or 'none'", _folderAnswer ?? "")
            : await prompt.AskAsync(
                "Disk number from the list, a folder's full path, or 'none'",
                _folderAnswer ?? $"{disks.Index().MaxBy(disk => disk.Item.FreeBytes).Index + 1}");
        if (answer.Equals(SetupOptions.None, StringComparison.OrdinalIgnoreCase)) return null;
        if (Path.IsPathRooted(answer)) return _folderAnswer = Path.GetFullPath(answer);
        if (disks.Count == 0) throw CommandException.Usage($"'{answer}' is not a path that starts with /");
        if (!int.TryParse(answer, CultureInfo.InvariantCulture, out var number) || number < 1 || number > disks.Count)
            throw CommandException.Usage($"'{answer}' is neither a number in the list nor a path that starts with /");
        _folderAnswer = answer;
        return disks[number - 1] is { HoldsState: false } chosen
            ? Path.Combine(chosen.MountPoint, ServiceSandbox.Subfolder) : "";
    }

    /// <summary>Suggests how much space to donate in a folder; "none" (no change) if it is already donated.</summary>
    private async Task<string> SuggestSizeAsync(string folder, StatusReply status)
    {
        var fallback = ContainerEnvironment.IsCurrent
            ? ContainerEnvironment.DataFolder : Path.Combine(status.StateFolder, "donation");
        var path = Path.TrimEndingDirectorySeparator(folder.Length == 0 ? fallback : folder);
        if (status.Donations.FirstOrDefault(
            known => known.Path == path || known.Path == Path.Combine(path, ServiceSandbox.Subfolder)) is { } donation)
        {
            prompt.Introduce($"You already donate {SetupReport.FormatDonations([donation])}; answer 'none' to leave " +
                "that unchanged.");
            return SetupOptions.None;
        }
        return SuggestSize(await DiskFinder.GetFreeBytesAsync(
            machine.ResolvePath(path), session.Terminal.Clock, session.Cancellation));
    }

    private Task<DonationsReply> DonateAsync(DonateArguments size, bool yes)
    {
        var request = new DonateRequest { Bytes = size.Bytes, Share = size.Share, Path = size.Path };
        return DonateCommand.DonateAsync(request, yes, session, machine, isChosen: prompt.IsInteractive);
    }
}
