using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints a network and its rules for <c>network</c> and <c>status</c>.</summary>
internal static class NetworkReport
{
    /// <summary>Writes the <c>network</c> object, or null if the node has no network.</summary>
    public static void WriteFields(Utf8JsonWriter writer, NetworkInfo? network) =>
        writer.WriteObject("network", network, WriteNetwork);

    private static void WriteNetwork(Utf8JsonWriter writer, NetworkInfo network)
    {
        writer.WriteString("network_id", network.NetworkId);
        writer.WriteOptional("name", network.Name);
        writer.WriteNumber("copies", network.Copies);
        writer.WriteOptional("pace", network.Pace);
        writer.WriteOptional("domains", network.Domains);
        writer.WriteNumber("slice_bytes", network.SliceBytes);
        writer.WriteBoolean("founder", network.Founder);
        writer.WriteBoolean("curator", network.Curator);
        writer.WriteBoolean("charter_known", network.CharterKnown);
        writer.WriteBoolean("private", network.Private);
        if (network.MakeRoom) writer.WriteBoolean("make_room", true);
        if (network.Rescue) writer.WriteBoolean("rescue", true);
    }

    /// <summary>Writes whether <c>network join</c> reached a member, and the addresses that it tried.</summary>
    public static void WriteJoinFields(Utf8JsonWriter writer, JoinOutcome outcome)
    {
        writer.WriteBoolean("reached", outcome.Reached);
        writer.WriteStrings("tried", outcome.Tried);
        writer.WriteStrings("advice", outcome.Advice);
    }

    /// <summary>Writes the <c>left</c> object, which describes the network that was just left.</summary>
    public static void WriteLeft(Utf8JsonWriter writer, LeavePreview left)
    {
        writer.WriteStartObject("left");
        writer.WriteString("network_id", left.NetworkId);
        writer.WriteOptional("name", left.Name);
        writer.WriteStrings("last_copies", left.LastCopies);
        writer.WriteStrings("warnings", left.Warnings);
        writer.WriteString("invite", left.Invite);
        writer.WriteEndObject();
    }

    public static void WriteText(TextOutput text, NetworkInfo? network)
    {
        if (network is null)
        {
            text.Field("Network", "none: weightswarm network create NAME, or weightswarm network join INVITE");
            return;
        }
        if (!network.CharterKnown)
        {
            text.Field("Network", $"{network.NetworkId}; its rules have not been received yet");
            return;
        }
        text.Field("Network", $"{network.Name} ({network.NetworkId}){FormatRole(network)}");
        text.Field("Rules", $"{network.Copies} {(network.Copies == 1 ? "copy" : "copies")} of each model, "
            + (network.Domains == "subnet" ? "at most one per subnet, operator or site" : "at most one per node")
            + $"; parts of {ByteSize.FormatCompact(network.SliceBytes)}"
            + (network.MakeRoom ? "; nodes with full disks make room for new models" : "")
            + (network.MakeRoom && network.Rescue ? ", down to 2 copies for a model that has 1" : "")
            + (network.Pace == "drill" ? "; short timers for testing" : ""));
        text.Field("Models", network.Private
            ? "private: kept off the public DHT, peer exchange and local discovery"
            : "public: anyone can find and fetch them over BitTorrent");
    }

    private static string FormatRole(NetworkInfo network) =>
        network.Founder ? ", founded by this node" : network.Curator ? ", this node may add models" : "";
}
