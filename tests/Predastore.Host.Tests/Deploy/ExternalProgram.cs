using System.Diagnostics;

namespace Predastore.Host.Tests.Deploy;

/// <summary>Runs a program in the root of the repository.</summary>
internal static class ExternalProgram
{
    /// <summary>Asserts the exit code. Returns standard output if that code is 0, and otherwise standard error.</summary>
    public static async Task<string> RunAsync(ProcessStartInfo start, int exitCode)
    {
        (start.WorkingDirectory, start.RedirectStandardOutput, start.RedirectStandardError) = (Repository.Root, true, true);
        using Process process = Process.Start(start)!;
        try
        {
            string[] output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync())
                .WaitAsync(TimeSpan.FromMinutes(2));
            await process.WaitForExitAsync();
            Assert.True(process.ExitCode == exitCode, $"exit code {process.ExitCode}: {output[1]}");
            return output[exitCode == 0 ? 0 : 1];
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
    }
}
