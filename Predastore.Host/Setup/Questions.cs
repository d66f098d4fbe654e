using Predastore.Host.Config;

namespace Predastore.Host.Setup;

/// <summary>Asks whoever sits at the terminal, one line a question.</summary>
internal sealed class Questions(TextReader answers, TextWriter output)
{
    /// <summary>Asks until the answer can be used.</summary>
    /// <param name="question">Without the colon.</param>
    /// <param name="flag">What answers the question on the command line.</param>
    /// <param name="read">Reads an answer, or throws <see cref="StartupException"/>.</param>
    /// <exception cref="StartupException">The input has ended.</exception>
    public async Task<T> AskAsync<T>(string question, string flag, Func<string, T> read, CancellationToken cancel)
    {
        while (true)
        {
            await output.WriteAsync($"{question}: ".AsMemory(), cancel);
            await output.FlushAsync(cancel);
            string answer = await answers.ReadLineAsync(cancel) ?? throw new StartupException("the input ended before this "
                + $"question was answered; pass {flag} on the command line", ExitCode.Usage);
            try
            {
                return read(answer);
            }
            catch (StartupException e)
            {
                await output.WriteLineAsync(e.Message.AsMemory(), cancel);
            }
        }
    }

    /// <summary>Names a risk, and throws unless it is accepted here or was accepted with <c>--yes</c>.</summary>
    public async Task ConfirmAsync(string risk, bool isGiven, CancellationToken cancel)
    {
        output.WriteLine(risk);
        if (!isGiven && await AskAsync("Type 'yes' to continue", "--yes", text => text.Trim(), cancel) != "yes")
            throw new StartupException("nothing was changed", ExitCode.Refused);
    }
}
