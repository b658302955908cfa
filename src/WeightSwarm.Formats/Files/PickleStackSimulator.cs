using System.Runtime.InteropServices;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// Simulates a pickle's stack, tracking only strings (STACK_GLOBAL takes its names from them) and torch storages (which
/// give the size of the trailing data). Nothing is ever imported, called or constructed. A pickle that cannot be
/// analysed is reported as dangerous.
/// </summary>
internal sealed class PickleStackSimulator
{
    private const int MaxStackDepth = 1 << 20;
    private const int MaxMemo = 1 << 16;
    private const int MaxNames = 64;
    private const long MaxStoredCharacters = 16 << 20;

    // Placeholder for a string that was not stored.
    private static readonly object _unknownText = new();

    // Items are strings, numbers, TorchStorageReference.Type or TorchStorageReference values; null for anything else.
    private readonly List<object?> _stack = [];
    // The stack height at each mark.
    private readonly Stack<int> _marks = new();
    private readonly SortedDictionary<uint, object> _memo = [];
    private readonly SortedSet<string> _suspicious = new(StringComparer.Ordinal);
    private readonly TorchStorageTotals _storages = new();
    // Stack height at which joblib's current array description is complete; -1 if there is none.
    private int _arrayHeight = -1;
    private uint _memoized;
    private bool _hasPut;
    private long _storedCharacters;

    /// <summary>The first 64 imports that are not on the allow-list for tensor pickles, such as "os.system".</summary>
    public ImmutableArray<string> SuspiciousImports => [.. _suspicious];
    /// <summary>The reason the pickle cannot be analysed, or null.</summary>
    public string? AnalysisFailure { get; private set; }
    /// <summary>
    /// Whether the data contains a plausible Python import, which suggests a real pickle and not raw numbers. An import
    /// is plausible if its name is printable ASCII, or is a string whose value could not be determined.
    /// </summary>
    public bool HasImport { get; private set; }
    /// <summary>Whether an opcode lacked its operands while the analysis was reliable. Python stops there.</summary>
    public bool HasUnderflowed { get; private set; }
    /// <summary>
    /// Size in bytes of the tensor data that follows the pickles in a legacy PyTorch file; 0 if none.
    /// </summary>
    public long StorageBytes => _storages.Bytes;

    /// <summary>Whether the next bytes are raw array data embedded by the joblib library, not opcodes.</summary>
    public bool IsAtArray { get; private set; }

    /// <summary>Clears the stack and memo for the next pickle, keeping the findings.</summary>
    public void Reset()
    {
        _stack.Clear();
        _marks.Clear();
        _memo.Clear();
        _memoized = 0;
        _hasPut = false;
    }

    /// <summary>Pushes a string. Pass null for one that has escapes or is too long to be a name.</summary>
    public void PushText(string? text)
    {
        if (text is not null && (_storedCharacters += text.Length) > MaxStoredCharacters) text = null;
        Push(text ?? _unknownText);
    }

    public void PushOther() => Push(null);

    public void PushNumber(long number) => Push(number);

    /// <summary>Handles an opcode that has a global's name as its argument.</summary>
    public void OnGlobal(byte opcode, string module, string name)
    {
        CheckImport(module, name);
        if (opcode == PickleOpcode.Inst) PopMark();
        PushGlobal(module, name);
    }

    /// <summary>Handles the PUT opcodes, which store the top of the stack in the pickle's memo.</summary>
    public void Put(uint index)
    {
        _hasPut = true;
        StoreInMemo(index);
    }

    /// <summary>Handles the GET opcodes, which push a value from the pickle's memo.</summary>
    public void Get(uint index) =>
        Push(_memo.GetValueOrDefault(index) ?? (_memo.Count >= MaxMemo ? _unknownText : null));

    /// <summary>Simulates a pickle opcode's pushes and pops without tracking the values involved.</summary>
    public void Step(byte opcode)
    {
        switch (opcode)
        {
            case PickleOpcode.Mark: Mark(); break;
            case PickleOpcode.Pop: Pop(); break;
            case PickleOpcode.Dup: Push(_stack.Count > 0 ? _stack[^1] : null); break;
            case PickleOpcode.PopMark or PickleOpcode.Appends or PickleOpcode.SetItems or PickleOpcode.AddItems:
                PopMark();
                break;
            case PickleOpcode.Tuple: Push(PopStorage()); break;
            case PickleOpcode.List or PickleOpcode.Dict or PickleOpcode.FrozenSet
                or PickleOpcode.Obj:
                PopMark();
                Push(null);
                break;
            case PickleOpcode.Append: Drop(1); break;
            case PickleOpcode.Build:
                Drop(1);
                IsAtArray |= _stack.Count == _arrayHeight;
                break;
            case PickleOpcode.SetItem: Drop(2); break;
            case PickleOpcode.BinPersId:
                if (_stack.Count > 0 && _stack[^1] is TorchStorageReference storage) _storages.Add(storage);
                Replace(1);
                break;
            case PickleOpcode.Tuple1: Replace(1); break;
            case PickleOpcode.Reduce or PickleOpcode.NewObj or PickleOpcode.Tuple2: Replace(2); break;
            case PickleOpcode.NewObjEx or PickleOpcode.Tuple3: Replace(3); break;
            case PickleOpcode.StackGlobal: OnStackGlobal(); break;
            case PickleOpcode.Memoize: Memoize(); break;
            case PickleOpcode.Ext1 or PickleOpcode.Ext2 or PickleOpcode.Ext4:
                FailAnalysis("it uses the pickle extension registry");
                Push(null);
                break;
            case PickleOpcode.Proto or PickleOpcode.Frame or PickleOpcode.ReadOnlyBuffer or PickleOpcode.Stop: break;
            default: Push(null); break;
        }
    }

    /// <summary>Records that the analysis is unreliable from this point on.</summary>
    public void FailAnalysis(string reason) => AnalysisFailure ??= reason;

    private void Underflow(string reason)
    {
        HasUnderflowed |= AnalysisFailure is null;
        FailAnalysis(reason);
    }

    private void OnStackGlobal()
    {
        var marked = _marks.TryPeek(out var height) ? height : 0;
        var (module, name) = _stack.Count - marked >= 2 ? (_stack[^2], _stack[^1]) : (null, null);
        if (module is string from && name is string globalName)
        {
            CheckImport(from, globalName);
            Drop(2);
            PushGlobal(from, globalName);
        }
        else
        {
            FailAnalysis("it imports a Python object whose name cannot be determined");
            HasImport |= IsText(module) && IsText(name);
            Replace(2);
        }
    }

    private void PushGlobal(string module, string name)
    {
        Push(TorchStorageReference.FindType(module, name));
        if (module == "joblib.numpy_pickle" && name == "NumpyArrayWrapper") _arrayHeight = _stack.Count;
    }

    private static bool IsText(object? item) => item is string || item == _unknownText;

    private TorchStorageReference? PopStorage()
    {
        var from = _marks.TryPeek(out var height) ? height : _stack.Count;
        var storage = TorchStorageReference.FromTuple(CollectionsMarshal.AsSpan(_stack)[from..]);
        PopMark();
        return storage;
    }

    private void CheckImport(string module, string name)
    {
        HasImport |= IsPrintableName(module) && IsPrintableName(name);
        if (PickleGlobalsAllowList.IsAllowed(module, name)) return;
        if (_suspicious.Count < MaxNames) _suspicious.Add($"{module}.{name}");
    }

    private static bool IsPrintableName(string name) => name.Length > 0 && name.All(c => c is > ' ' and <= '~');

    // MEMOIZE uses the entry count as its index, and that count is not tracked once PUT may overwrite entries.
    private void Memoize()
    {
        if (_hasPut) FailAnalysis("it mixes implicit and explicit memo indexes");
        StoreInMemo(_memoized++);
    }

    private void StoreInMemo(uint index)
    {
        var top = _stack.Count > 0 ? _stack[^1] : null;
        if (top is null || _memo.Count >= MaxMemo) _memo.Remove(index);
        else _memo[index] = top;
    }

    private void Push(object? value)
    {
        if (_stack.Count < MaxStackDepth) _stack.Add(value);
        else if (AnalysisFailure is null) FailAnalysis($"its stack is deeper than {MaxStackDepth}");
    }

    private void Replace(int count)
    {
        Drop(count);
        Push(null);
    }

    private void Mark()
    {
        if (_marks.Count < MaxStackDepth) _marks.Push(_stack.Count);
        else if (AnalysisFailure is null) FailAnalysis($"it has more than {MaxStackDepth} nested MARK opcodes");
    }

    private void Pop()
    {
        if (_marks.TryPeek(out var height) && height == _stack.Count) _marks.Pop();
        else Drop(1);
    }

    private void Drop(int count)
    {
        var available = _stack.Count - (_marks.TryPeek(out var height) ? height : 0);
        if (available < count) Underflow("it pops more items than its stack holds");
        count = Math.Min(count, available);
        _stack.RemoveRange(_stack.Count - count, count);
    }

    private void PopMark()
    {
        if (_marks.TryPop(out var height)) _stack.RemoveRange(height, _stack.Count - height);
        else Underflow("it has an opcode that lacks its preceding MARK opcode");
    }
}
