using System.Text.Json;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>A network and its policy, as <c>network</c> and <c>status</c> show them.</summary>
internal static class NetworkReport
{
    /// <summary>The object <c>network</c>, or null when the node belongs to none.</summary>
    public static void WriteFields(Utf8JsonWriter writer, NetworkInfo? network)
    {
        if (network is null)
        {
            writer.WriteNull("network");
            return;
        }
        writer.WriteStartObject("network");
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
        writer.WriteEndObject();
    }

    /// <summary>The object <c>left</c>: the network that a command has left.</summary>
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
            text.Fact("Network", "none: weightswarm network create NAME, or weightswarm network join INVITE");
            return;
        }
        if (!network.CharterKnown)
        {
            text.Fact("Network", $"{network.NetworkId}; its rules are not here yet");
            return;
        }
        text.Fact("Network", $"{network.Name} ({network.NetworkId}){Role(network)}");
        text.Fact("Rules", $"{network.Copies} copies of each model, "
            + (network.Domains == "subnet" ? "one in each home or with each provider" : "one on each node")
            + $"; parts of {ByteSize.FormatCompact(network.SliceBytes)}"
            + (network.Pace == "drill" ? "; all waits are cut short, to try it out" : ""));
        text.Fact("Models", network.Private
            ? "private: kept off the public DHT, peer exchange and local discovery"
            : "public: anybody can find and fetch them over BitTorrent");
    }

    private static string Role(NetworkInfo network) =>
        network.Founder ? ", founded here" : network.Curator ? ", curated here" : "";
}
