// Runs the xunit tests whose names match a pattern in this process, and fails if any fails or none passes.
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Xunit.Runners;

if (args is not [var project, var pattern])
{
    Console.Error.WriteLine("usage: emulated PROJECT PATTERN");
    return 2;
}

var finished = new TaskCompletionSource<ExecutionCompleteInfo>(TaskCreationOptions.RunContinuationsAsynchronously);
var runner = AssemblyRunner.WithoutAppDomain(Path.Combine(AppContext.BaseDirectory, $"{project}.dll"));
runner.TestCaseFilter = test => Regex.IsMatch(test.DisplayName, pattern);
runner.OnTestFailed = test => Console.WriteLine($"failed: {test.TestDisplayName}: {test.ExceptionMessage}");
runner.OnTestSkipped = test => Console.WriteLine($"skipped: {test.TestDisplayName}: {test.SkipReason}");
runner.OnErrorMessage = error => finished.TrySetException(new InvalidOperationException(error.ExceptionMessage));
runner.OnExecutionComplete = result => finished.TrySetResult(result);
runner.Start(parallel: false);

ExecutionCompleteInfo all = await finished.Task.WaitAsync(TimeSpan.FromMinutes(30));
int passed = all.TotalTests - all.TestsFailed - all.TestsSkipped;
Console.WriteLine($"{project} on {RuntimeInformation.ProcessArchitecture}: {passed} passed, {all.TestsFailed} failed");
return passed > 0 && all.TestsFailed == 0 ? 0 : 1;
