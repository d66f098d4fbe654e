using System.ComponentModel;
using System.Diagnostics;

namespace Predastore.Testing;

/// <summary>How a program ended. The code is -1 if it is missing, or was killed at its time limit.</summary>
public sealed record ProgramResult(int Code, string Output, string Error)
{
    /// <summary>Throws if the exit code is another. Returns standard output for code 0, and otherwise standard error.</summary>
    public string Require(int code = 0) => Code != code
        ? throw new InvalidOperationException($"exit code {Code} instead of {code}: {Output}{Error}")
        : code == 0 ? Output : Error;
}

/// <summary>Runs a program to its end.</summary>
public static class ExternalProgram
{
    public static Task<ProgramResult> RunAsync(IReadOnlyList<string> command)
        => RunAsync(new ProcessStartInfo(command[0], command.Skip(1)));

    /// <summary>The default limit is two minutes. A caller may block on the task, because it needs no context.</summary>
    public static async Task<ProgramResult> RunAsync(ProcessStartInfo start, TimeSpan? limit = null)
    {
        (start.RedirectStandardOutput, start.RedirectStandardError, limit) = (true, true, limit ?? WaitLimit.Seconds(120));
        using var process = new Process { StartInfo = start };
        try
        {
            process.Start();
        }
        catch (Win32Exception missing)
        {
            return new(-1, "", missing.Message);
        }

        Task<string[]> said = Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync().WaitAsync(limit.Value).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        bool hasEnded = process.HasExited;
        process.Kill(entireProcessTree: true);
        string[] text = await said.WaitAsync(limit.Value).ConfigureAwait(false);
        return hasEnded ? new(process.ExitCode, text[0], text[1]) : new(-1, text[0], $"{text[1]}\nnot done within {limit}");
    }
}
