namespace WeightSwarm.Torrent.Interop;

/// <summary>Converts the results of native calls to values and exceptions.</summary>
internal static unsafe class NativeCallResults
{
    /// <summary>Returns the result of a successful call, and throws for a failed one.</summary>
    /// <param name="result">The return value; negative on failure.</param>
    /// <param name="error">The error that the call wrote on failure.</param>
    /// <param name="operation">The operation, as in "Cannot OPERATION: ...".</param>
    /// <exception cref="TorrentEngineException">The call failed.</exception>
    public static int Check(int result, NativeError* error, string operation) => result >= 0
        ? result
        : throw new TorrentEngineException($"Cannot {operation}: {error->GetMessage()}");

    /// <summary>Copies and frees a buffer that a native call allocated.</summary>
    public static byte[] CopyAndFree(NativeBuffer* buffer)
    {
        try
        {
            return new ReadOnlySpan<byte>(buffer->Data, checked((int)buffer->Length)).ToArray();
        }
        finally
        {
            NativeMethods.ws_buffer_free(buffer);
        }
    }
}
