namespace WeightSwarm.Cli.Service;

/// <summary>
/// The installed program: either a package's files, or a copy of the build with a <c>weightswarm</c> command.
/// </summary>
internal sealed class ProgramFiles(Machine machine, Action<string> say)
{
    /// <summary>Location of the copy.</summary>
    public const string CopiedFolder = "/usr/local/lib/weightswarm";

    private const string PackagedFolder = "/usr/lib/weightswarm";
    private const string Command = "/usr/local/bin/weightswarm";

    // Locations that the .NET launcher searches by default.
    private static readonly string[] _knownDotnetFolders = ["/usr/share/dotnet", "/usr/lib/dotnet"];

    /// <summary>Whether the running program was installed by a package.</summary>
    public bool IsPackaged => machine.ProgramFolder == PackagedFolder;

    /// <summary>The executable that the unit starts.</summary>
    public string ToStart => IsPackaged ? PackagedFolder + "/weightswarm" : Command;

    /// <summary>
    /// Copies the program unless it is already installed. Also copies .NET if the launcher would not find it or the
    /// service's user could not read it, as in a home folder.
    /// </summary>
    public void Copy()
    {
        if (machine.ProgramFolder is CopiedFolder or PackagedFolder) return;
        var target = machine.At(CopiedFolder);
        var (fresh, old) = (target + ".new", target + ".old");
        Remove(fresh);
        PublicFiles.CopyFolder(machine.ProgramFolder, fresh);
        var bringsDotnet = machine.DotnetFolder is { } dotnet && !_knownDotnetFolders.Contains(dotnet);
        if (bringsDotnet)
            foreach (var part in new[] { "host", "shared" })
                PublicFiles.CopyFolder($"{machine.DotnetFolder}/{part}", $"{fresh}/dotnet/{part}");
        // A running program keeps its open files when they are replaced by renaming.
        Remove(old);
        if (Directory.Exists(target)) Directory.Move(target, old);
        Directory.Move(fresh, target);
        Remove(old);
        MakeCommand(bringsDotnet);
        var beside = bringsDotnet ? $", with .NET from {machine.DotnetFolder}" : "";
        say($"copied the program to {CopiedFolder}{beside}; the command is {Command}");
    }

    /// <summary>
    /// Removes the copy and its command. Call this last: if the program runs from that folder, it cannot load further
    /// assemblies afterwards.
    /// </summary>
    public void RemoveCopy()
    {
        if (IsOurs(new FileInfo(machine.At(Command)))) File.Delete(machine.At(Command));
        Remove(machine.At(CopiedFolder));
    }

    private void MakeCommand(bool bringsDotnet)
    {
        var command = machine.At(Command);
        var program = CopiedFolder + "/weightswarm";
        PublicFiles.MakeFolder(Path.GetDirectoryName(command)!);
        // Delete first, so as never to write through a symbolic link.
        File.Delete(command);
        if (bringsDotnet)
            PublicFiles.Write(
                command, $"#!/bin/sh\nDOTNET_ROOT={CopiedFolder}/dotnet exec {program} \"$@\"\n", isProgram: true);
        else
            File.CreateSymbolicLink(command, machine.At(program));
    }

    /// <summary>Whether the command points to our copy. Any other command of that name is left alone.</summary>
    private bool IsOurs(FileInfo command)
    {
        if (command.LinkTarget is { } target)
            return target.StartsWith(machine.At(CopiedFolder + "/"), StringComparison.Ordinal);
        return command.Exists && command.Length < 1000
            && File.ReadAllText(command.FullName).Contains($"exec {CopiedFolder}/", StringComparison.Ordinal);
    }

    private static void Remove(string folder)
    {
        if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
    }
}
