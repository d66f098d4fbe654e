using System.Globalization;
using System.Runtime.InteropServices;

namespace Predastore.Host.Nodes;

/// <summary>
/// The resident pages of the executable on Linux. Most were needed only at the start, or came in beside one that was. Pages that
/// equal the file can be released at any time, because the kernel maps them again on their next use.
/// </summary>
internal sealed partial class ProgramPages
{
    // MADV_DONTNEED and MADV_NOHUGEPAGE.
    private const int DontNeed = 4, NoHugePages = 15;

    private readonly List<(nuint Start, nuint End)> _ranges = [];

    public ProgramPages()
    {
        try
        {
            Find(File.ReadLines("/proc/self/smaps"), $" {Environment.ProcessPath}");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Without /proc, the pages stay.
        }
    }

    public void Release()
    {
        foreach ((nuint start, nuint end) in _ranges)
            _ = (Advise(start, end - start, NoHugePages), Advise(start, end - start, DontNeed));
    }

    private static nuint Address(string hex) => nuint.Parse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(nuint start, nuint length, int advice);

    // A read-only range that the loader has relocated has anonymous or swapped pages. Releasing those would lose them.
    private void Find(IEnumerable<string> lines, string program)
    {
        string[]? range = null;
        int proofs = 0;
        foreach (string line in lines)
        {
            string[] words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            if (words is [var first, var mode, ..] && !first.EndsWith(':'))
            {
                bool isReadOnly = mode is "r--p" or "r-xp" && line.EndsWith(program, StringComparison.Ordinal);
                (range, proofs) = (isReadOnly ? first.Split('-') : null, 0);
            }
            else if (range is not null && words is ["Anonymous:" or "Swap:", "0", _] && ++proofs == 2)
            {
                _ranges.Add((Address(range[0]), Address(range[1])));
            }
        }
    }
}
