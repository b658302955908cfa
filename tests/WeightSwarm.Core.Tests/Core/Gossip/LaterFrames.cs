using Google.Protobuf;

namespace WeightSwarm.Tests.Core.Gossip;

/// <summary>Simulates the frames of a later version: this version's frames with additional fields.</summary>
internal static class LaterFrames
{
    /// <summary>Fields with numbers unknown to this version, one of each wire type.</summary>
    public static byte[] UnknownFields { get; } =
    [
        0xC0, 0x3E, 0x07, // 1000: the number 7
        0xC9, 0x3E, 1, 2, 3, 4, 5, 6, 7, 8, // 1001: eight bytes
        0xD2, 0x3E, 0x05, .. "later"u8, // 1002: text
        0xDD, 0x3E, 1, 2, 3, 4, // 1003: four bytes
    ];

    /// <summary>A frame of a kind unknown to this version.</summary>
    public static V1.Frame UnknownKindFrame { get; } = V1.Frame.Parser.ParseFrom(UnknownFields);

    /// <summary>Returns a copy of the message with unknown fields appended.</summary>
    public static T AddUnknownFields<T>(T message)
        where T : IMessage<T> =>
        (T)message.Descriptor.Parser.ParseFrom([.. message.ToByteArray(), .. UnknownFields]);

    /// <summary>
    /// Encodes a frame as a later version would: protocol 2, with unknown fields in the frame, its payload and every
    /// range. Envelopes are unchanged, because a later version adds fields only to their signed bodies.
    /// </summary>
    public static byte[] Encode(V1.Frame frame)
    {
        var later = frame.Clone();
        if (later.Hello is { } hello) hello.Protocol = 2;
        if (later.Reconcile is { } message)
            for (var i = 0; i < message.Ranges.Count; i++)
                message.Ranges[i] = AddUnknownFields(message.Ranges[i]);
        var kind = V1.Frame.Descriptor.Oneofs.Single().Accessor.GetCaseFieldDescriptor(later);
        var payload = (IMessage)kind.Accessor.GetValue(later);
        byte[] extended = [.. payload.ToByteArray(), .. UnknownFields];
        kind.Accessor.SetValue(later, payload.Descriptor.Parser.ParseFrom(extended));
        return AddUnknownFields(later).ToByteArray();
    }
}
