using System.CommandLine;

namespace Sched.Cli.Jobs;

internal static class JobCommands
{
    public static Command New(GlobalOptions globals, CliEnvironment environment) =>
        new("job", "Submits, inspects and manages jobs.")
    {
        SubmitCommand.New(globals, environment),
        SubmitCommand.NewSet(globals, environment),
        GetCommand.New(globals, environment),
        LogCommand.New(globals, environment),
        SaveCommand.New(globals, environment),
        SignalCommand.New(globals, environment),
        ListCommand.New(globals, environment),
        ErrorsCommand.New(globals, environment),
        TypesCommand.New(globals, environment),
        ChangeCommands.NewRequeue(globals, environment),
        ChangeCommands.NewCancel(globals, environment),
        ChangeCommands.NewReschedule(globals, environment),
        ChangeCommands.NewMove(globals, environment),
        ChangeCommands.NewDelete(globals, environment),
    };
}
