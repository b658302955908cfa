namespace WeightSwarm.Torrent.Interop;

/// <summary>Converts the results of native calls to values and exceptions.</summary>
internal static unsafe class NativeCallResults
{
    /// <summary>
    /// Returns a call's result, or throws <see cref="TorrentEngineException"/> if it is negative. The message reads
    /// "Cannot OPERATION: ...".
    /// </summary>
    public static int Check(int result, in NativeError error, string operation) => result >= 0
        ? result
        : throw new TorrentEngineException($"Cannot {operation}: {error.GetMessage()}");

    /// <summary>Copies and frees a buffer that a native call allocated.</summary>
    public static byte[] CopyAndFree(NativeBuffer buffer)
    {
        try
        {
            return new ReadOnlySpan<byte>(buffer.Data, checked((int)buffer.Length)).ToArray();
        }
        finally
        {
            NativeMethods.ws_buffer_free(&buffer);
        }
    }
}
