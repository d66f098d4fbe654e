using System.CommandLine;
using System.CommandLine.Completions;
using Predastore.Host.Client.Profiles;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands.Help;

/// <summary>
/// Shell completion. The scripts ask the installed program for the candidates, so they stay valid after an upgrade. Without
/// candidates, the shell completes file names. The words are never run, and no cluster is contacted.
/// </summary>
internal static class Completion
{
    /// <summary>The first argument of a call from a script. The words up to the cursor follow.</summary>
    public const string Request = "__complete";

    private const string Bash = """
        _s3d() {
          local IFS=$'\n'
          COMPREPLY=($("${1/#\~/$HOME}" __complete "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null))
        }
        complete -o default -F _s3d s3d
        """;

    private const string Zsh = """
        #compdef s3d
        _s3d() {
          local -a found
          found=(${(f)"$(${~words[1]} __complete "${(@)words[2,CURRENT]}" 2>/dev/null)"})
          if (( $#found )); then compadd -a found; else _files; fi
        }
        if [[ $funcstack[1] == _s3d ]]; then _s3d; else compdef _s3d s3d; fi
        """;

    private const string Fish = """
        function __s3d_complete
          set -l words (commandline -opc)
          set -l word (commandline -ct)
          $words[1] __complete $words[2..] "$word" 2>/dev/null | string match '*'; or __fish_complete_path "$word"
        end
        complete -c s3d -f -a '(__s3d_complete)'
        """;

    public static Command Create(CommandContext context)
    {
        Argument<string> shell = new("SHELL") { Description = "bash, zsh or fish." };
        shell.AcceptOnlyFromAmong("bash", "zsh", "fish");
        var command = new Command(
            "completion", "Print the completion script for a shell. For bash, add 'source <(s3d completion bash)' to ~/.bashrc.")
        {
            shell,
        };
        command.SetAction(
            flags => context.Out.WriteLine(flags.GetValue(shell) switch { "bash" => Bash, "zsh" => Zsh, _ => Fish }));
        return command;
    }

    /// <summary>The candidates for the last word, which may be empty.</summary>
    public static IEnumerable<string> Of(RootCommand root, string[] words, ProfileStore profiles)
    {
        (Command command, Option? awaitsValue, int arguments) = (root, null, 0);
        // Bash splits --option=value into three words.
        foreach (string word in words.SkipLast(1).SkipWhile(word => word == "help").Where(word => word != "="))
        {
            if (awaitsValue is not null)
                awaitsValue = null;
            else if (word.StartsWith('-'))
                awaitsValue = command.Options.FirstOrDefault(option => HelpText.TakesValue(option) && IsNamed(option, word));
            else if (command.Find(word) is { } child)
                (command, arguments) = (child, 0);
            else
                arguments++;
        }

        string typed = words.LastOrDefault("");
        IEnumerable<string> candidates = awaitsValue switch
        {
            { Name: "--profile" } => profiles.Names(),
            not null => ValuesOf(awaitsValue),
            _ when typed.StartsWith('-') => HelpText.OptionNames(command),
            _ when command.Subcommands.Count > 0 => HelpText.Children(command).Select(child => child.Name),
            _ when command.Arguments.Count > 0 => command.Arguments.Skip(arguments).Take(1).SelectMany(ValuesOf),
            _ => HelpText.OptionNames(command),
        };
        return candidates.Where(name => name.StartsWith(typed, StringComparison.Ordinal)).Order(StringComparer.Ordinal);
    }

    private static bool IsNamed(Option option, string word) => option.Name == word || option.Aliases.Contains(word);

    private static IEnumerable<string> ValuesOf(Symbol symbol)
        => symbol.GetCompletions(CompletionContext.Empty).Select(item => item.Label);
}
